// The page: which check and world it shows, and what the keys do.

import { useCallback, useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { type Address, TABS, type Tab, format, parse } from './address.ts';
import { type Job, type JobKind, type Path, type Program, type Step, ask } from './api.ts';
import { Chart } from './chart.tsx';
import { Exports } from './exports.tsx';
import { useOpening } from './opening.ts';
import { Properties } from './properties.tsx';
import { LadderPanel, ProofsPanel, Results } from './results.tsx';
import { Source } from './source.tsx';
import { Steps, shown } from './steps.tsx';
import { useWalk } from './walk.ts';
import { WorldPanel } from './world.tsx';

const TITLES: Record<Tab, string> = { explore: 'Explore', results: 'Results', source: 'Source', ladder: 'Fault ladder', proofs: 'Proofs' };

/** The address of the browser, and two ways to change it: the first one adds an entry to the browser's history. */
function useAddress() {
  const [address, setAddress] = useState(() => parse(location.hash));
  useEffect(() => {
    const follow = () => setAddress(parse(location.hash));
    addEventListener('hashchange', follow);
    return () => removeEventListener('hashchange', follow);
  }, []);
  const go = useCallback((change: Partial<Address>) => {
    location.hash = format({ ...parse(location.hash), ...change });
  }, []);
  const move = useCallback((change: Partial<Address>) => location.replace(format({ ...parse(location.hash), ...change })), []);
  return { address, go, move };
}

/** The program and the last job of each kind, kept up to date. */
function useProgram(fail: (error: Error | null) => void) {
  const [program, setProgram] = useState<Program | null>(null);
  const [jobs, setJobs] = useState<Partial<Record<JobKind, Job>>>({});
  const version = useRef(0);
  const running = useRef(false);
  const look = useCallback(async () => {
    try {
      const state = await ask('state', {});
      if (state.version !== version.current) {
        const program = await ask('program', {});
        version.current = program.version;
        setProgram(program);
        fail(null);
      }
      const { job } = state;
      running.current = job?.running ?? false;
      if (job) setJobs((jobs) => ({ ...jobs, [job.kind]: job }));
    } catch (error) {
      fail(error as Error);
    }
  }, [fail]);
  useEffect(() => {
    let timer = 0;
    const again = async () => {
      if (!document.hidden) await look();
      timer = window.setTimeout(again, running.current ? 250 : 1000);
    };
    again();
    return () => clearTimeout(timer);
  }, [look]);
  return { program, jobs, look };
}

export function App() {
  const [error, setError] = useState<Error | null>(null);
  const { program, jobs, look } = useProgram(setError);
  const { address, go, move } = useAddress();
  const { check, path, tab } = address;
  const [filter, setFilter] = useState('');
  const [idle, setIdle] = useState(false);
  const [pinned, setPinned] = useState<string[]>(() => JSON.parse(localStorage.getItem('pinned') ?? '[]') as string[]);
  const search = useRef<HTMLInputElement>(null);
  // The view may be about another world than the address while the next answer is under way.
  const { view, lost } = useWalk(program, address, move, setError);
  const opening = useOpening(move, setError);

  const wanted = useCallback((text: string) => text.toLowerCase().includes(filter.trim().toLowerCase()), [filter]);
  const possible = useMemo(() => shown(view?.possible?.steps ?? [], wanted, idle), [view, wanted, idle]);
  const take = useCallback((at: number) => view && go({ check: view.check, path: [...view.path, at] }), [go, view]);
  const visit = useCallback((length: number) => go({ path: parse(location.hash).path.slice(0, length), tab: 'explore' }), [go]);
  const pin = (name: string) => {
    const now = pinned.includes(name) ? pinned.filter((known) => known !== name) : [...pinned, name];
    localStorage.setItem('pinned', JSON.stringify(now));
    setPinned(now);
  };

  useEffect(() => {
    const key = (event: KeyboardEvent) => {
      const typing = event.target instanceof HTMLElement && event.target.matches('input, select, textarea, dialog *');
      if (typing || event.ctrlKey || event.metaKey || event.altKey || tab !== 'explore') return;
      const step = /^[1-9]$/.test(event.key) ? possible[Number(event.key) - 1] : undefined;
      if (step && step.step.outcome !== 'held back') take(step.at);
      else if (event.key === 'u') history.back();
      else if (event.key === 'r') history.forward();
      else if (event.key === '0') visit(0);
      else if (event.key === '/') search.current?.focus();
      else return;
      event.preventDefault();
    };
    addEventListener('keydown', key);
    return () => removeEventListener('keydown', key);
  }, [possible, take, visit, tab]);

  if (!program) return error ? <p role="alert">{error.message}</p> : <p>Loading…</p>;
  const chosen = program.checks[check];
  const start = (kind: JobKind) => () => ask('start', { check, kind }).then(look, setError);
  const stop = () => ask('stop', {}).then(look, setError);
  const walk = (run: Step[]) => ask('path', { check, steps: run }).then(({ path }) => go({ path, tab: 'explore' }), setError);
  const job = (kind: JobKind) => (jobs[kind]?.check === check ? (jobs[kind] ?? null) : null);
  const shownJob = { explore: null, source: null, results: job('check'), ladder: job('ladder'), proofs: job('prove') }[tab];
  const last = view?.steps.at(-1);

  return (
    <>
      <header>
        <h1>
          verdic <span>explore</span>
        </h1>
        <p class="checks">
          <select aria-label="Check" value={check} onChange={(event) => go({ check: Number(event.currentTarget.value), path: [] })}>
            {program.checks.map((check, at) => (
              <option key={at} value={at}>
                {check.title}
              </option>
            ))}
          </select>
        </p>
        {chosen ? (
          <p class="subject">
            <code>{chosen.system}</code> under <code>{chosen.network}</code>
          </p>
        ) : null}
        <nav aria-label="Views">
          {TABS.map((name) => (
            <a key={name} href={format({ check, path, tab: name })} aria-current={name === tab ? 'page' : undefined}>
              {TITLES[name]}
            </a>
          ))}
        </nav>
      </header>
      {error ? (
        <div class="error" role="alert">
          <pre>{error.message}</pre>
          <ImpossibleStep message={error.message} path={path} visit={visit} />
        </div>
      ) : null}
      {opening ? (
        <p class="notice" role="status">
          {opening}
        </p>
      ) : null}
      {lost !== null && !program.errors ? (
        <p class="notice" role="status">
          The program has changed, and step {lost} is not possible any more. This is the world before it.
        </p>
      ) : null}
      {program.errors ? (
        <main>
          <pre class="error" role="alert">
            {program.errors}
          </pre>
        </main>
      ) : program.checks.length === 0 ? (
        <main>
          <p>This program has no checks. A check names a system and a network, and then its worlds can be explored.</p>
        </main>
      ) : (
        <main class={tab}>
          {tab === 'explore' && view ? (
            <>
              <div class="tools" role="toolbar" aria-label="Run">
                <button type="button" disabled={path.length === 0} onClick={() => visit(0)}>
                  Start again <kbd aria-hidden="true">0</kbd>
                </button>
                <button type="button" disabled={path.length === 0} onClick={() => visit(path.length - 1)}>
                  Undo
                </button>
                <button type="button" onClick={() => history.back()}>
                  Back <kbd aria-hidden="true">u</kbd>
                </button>
                <button type="button" onClick={() => history.forward()}>
                  Forth <kbd aria-hidden="true">r</kbd>
                </button>
                <label>
                  <span class="spoken">Filter by node or message</span>
                  <input
                    ref={search}
                    type="search"
                    placeholder="Filter by node or message  /"
                    value={filter}
                    onInput={(event) => setFilter(event.currentTarget.value)}
                    onKeyDown={(event) => event.key === 'Escape' && event.currentTarget.blur()}
                  />
                </label>
                <label class="idle">
                  <input type="checkbox" checked={idle} onChange={(event) => setIdle(event.currentTarget.checked)} /> with steps that change nothing
                </label>
                <Exports check={check} path={path} properties={view.properties} fail={setError} />
              </div>
              <Properties properties={view.properties} pinned={pinned} pin={pin} visit={visit} />
              <Steps steps={possible} all={view.possible?.steps.length ?? 0} heldBack={view.possible?.heldBack ?? []} take={take} />
              <div class="worlds">
                {view.world ? (
                  <WorldPanel title="World" world={view.world} changes={last?.changes ?? []} active={last?.node} wanted={wanted} />
                ) : (
                  <p class="error">The run ends in a fault: {view.fault}</p>
                )}
                {view.subjects.map((subject) =>
                  subject ? (
                    <WorldPanel key={subject.title} {...subject} title={`The same world in ${subject.title}`} wanted={wanted} />
                  ) : null,
                )}
              </div>
              <Chart title="Run" nodes={view.nodes} steps={view.steps} visit={visit} />
              {view.inner ? <Chart title="The same run as the inner system sees it" nodes={view.nodes} steps={view.inner} /> : null}
            </>
          ) : null}
          {shownJob && shownJob.version !== program.version ? (
            <p class="notice" role="status">
              The program has changed since then.
            </p>
          ) : null}
          {tab === 'results' ? <Results check={check} job={job('check')} start={start('check')} stop={stop} walk={walk} /> : null}
          {tab === 'source' ? <Source program={program} job={job('check')} line={last?.line ?? null} /> : null}
          {tab === 'ladder' ? <LadderPanel job={job('ladder')} start={start('ladder')} stop={stop} /> : null}
          {tab === 'proofs' ? <ProofsPanel job={job('prove')} start={start('prove')} stop={stop} /> : null}
        </main>
      )}
    </>
  );
}

/** After a change of the program, leads to the last world of the path that still exists. */
function ImpossibleStep({ message, path, visit }: { message: string; path: Path; visit: (length: number) => void }) {
  const step = /^step (\d+) is not possible/.exec(message)?.[1];
  if (step === undefined || path.length === 0) return null;
  return (
    <button type="button" onClick={() => visit(Number(step) - 1)}>
      Go to the last world that still exists
    </button>
  );
}
