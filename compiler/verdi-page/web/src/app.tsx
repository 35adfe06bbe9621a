// The page: connects the address and the server to the views.

import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { type Navigate, useAddress } from './address.ts';
import {
  type Coverage,
  type JobKind,
  type Model,
  type Path,
  type Program,
  type Run,
  type Step,
  ImpossibleStep,
  ask,
} from './api.ts';
import { Controls } from './controls.tsx';
import { Debugger } from './debugger.tsx';
import { Header } from './header.tsx';
import type { JobProps } from './jobs/job.tsx';
import { LadderPanel } from './jobs/ladder.tsx';
import { ProofsPanel } from './jobs/proofs.tsx';
import { Results } from './jobs/results.tsx';
import { useProgram } from './program.ts';
import { taken } from './run/cursor.ts';
import { useOpening } from './run/opening.ts';
import { isUpToDate, useRenumbering } from './run/renumbering.ts';
import { type Frame, modelKey, useWalk } from './run/walk.ts';
import { saved } from './saved/file.ts';
import { Source, coverageNote } from './source/source.tsx';

const OTHER_ORDER = 'This run has the other order of the race.';

/** Equal for equal runs of one version of the program. */
const runKey = ({ version, model }: Frame, path: Path): string =>
  `${version} ${modelKey(model)} ${path.join()}`;

/** `masthead` begins the header, and contains the page's heading. `warning` is shown above every view. */
export function App({ masthead, warning }: { masthead: ComponentChildren; warning?: string | null }) {
  const [error, setError] = useState<Error | null>(null);
  const { program, jobs, isBusy, refresh } = useProgram(setError);
  const navigation = useAddress();
  const { address, push, replace } = navigation;
  // After a change of the program, no view may use the numbers of the address until they are rewritten.
  const addressed: Program | null = program && isUpToDate(navigation, program) ? program : null;
  const frame = useWalk(addressed, address, setError);
  const loss = useRenumbering(program, navigation, frame, setError);
  const opening = useOpening(address, addressed?.version, replace, setError);
  const [otherOrder, setOtherOrder] = useState<string | null>(null);
  const check = address.check ?? 0;

  if (!program)
    return (
      <>
        <header>{masthead}</header>
        {error ? <Message text={error.message} /> : <p class="notice">Loading…</p>}
      </>
    );

  const jobProps = (kind: JobKind): JobProps => ({
    job: addressed && jobs[kind]?.check === check ? jobs[kind] : null,
    start: () => ask('start', { check, kind }).then(refresh, setError),
    stop: () => ask('stop', {}).then(refresh, setError),
  });
  const show = (run: Run) => push({ ...run, at: null, tab: 'explore' });
  const own: Model = { check, under: null, bounds: [], clocks: null };
  const open = (steps: Step[]) =>
    ask('path', { ...own, steps }).then(({ path }) => show({ ...own, path }), setError);

  const view = () => {
    if (program.errors) return <Message text={program.errors} />;
    if (program.checks.length === 0)
      return <Message text="This program has no checks. Add one to explore its worlds." />;
    if (address.tab === 'results') {
      if (!addressed) return <main />;
      const key: string = `${program.version} ${check}`;
      return (
        <Results key={key} {...jobProps('check')} check={check} open={open} show={show} isBusy={isBusy} />
      );
    }
    if (address.tab === 'ladder') return <LadderPanel {...jobProps('ladder')} show={show} />;
    if (address.tab === 'proofs') return <ProofsPanel {...jobProps('prove')} />;
    if (!frame) return <main />;
    const { job } = jobProps('check');
    const controls = <Controls frame={frame} push={push} replace={replace} />;
    if (address.tab === 'source') {
      const coverage = (job?.result?.found as { coverage?: Coverage } | undefined)?.coverage;
      return (
        <main class="reader">
          <div class="tools">{controls}</div>
          <Source
            program={program}
            step={frame.now.steps.at(-1)}
            coverage={coverage}
            note={saved ? null : coverageNote(coverage)}
          />
        </main>
      );
    }
    const take = (step: number) => {
      // The steps of an earlier version of the program may have had other numbers.
      if (frame.version !== addressed?.version) return;
      push({ ...frame.model, ...taken(frame.run.path, frame.at, step) });
    };
    const play = (path: Path) => {
      setOtherOrder(runKey(frame, path));
      show({ ...frame.model, path });
    };
    return (
      <Debugger
        program={program}
        frame={frame}
        controls={controls}
        visit={(at) => push({ at })}
        take={take}
        play={play}
        fail={setError}
      />
    );
  };

  const isOtherOrder = address.tab === 'explore' && frame && runKey(frame, frame.run.path) === otherOrder;
  const notice = (program.errors ? null : loss) ?? opening ?? (isOtherOrder ? OTHER_ORDER : null);
  return (
    <>
      <Header masthead={masthead} checks={program.checks} address={address} push={push} />
      {warning ? (
        <p class="notice" role="status">
          {warning}
        </p>
      ) : null}
      {error ? <Failure error={error} push={push} /> : null}
      {notice ? (
        <p class="notice" role="status">
          {notice}
        </p>
      ) : null}
      {view()}
    </>
  );
}

function Message({ text }: { text: string }) {
  return (
    <main>
      <pre class="error" role="alert">
        {text}
      </pre>
    </main>
  );
}

/** An error of the server. If the address is from another version of the program, offers the part of its run that is still possible. */
function Failure({ error, push }: { error: Error; push: Navigate }) {
  return (
    <div class="error" role="alert">
      <pre>{error.message}</pre>
      {error instanceof ImpossibleStep ? (
        <button
          type="button"
          onClick={() => push(({ path }) => ({ path: path?.slice(0, error.possibleSteps) ?? [] }))}
        >
          Keep the earlier steps
        </button>
      ) : null}
    </div>
  );
}
