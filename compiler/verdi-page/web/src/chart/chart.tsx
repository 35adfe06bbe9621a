// The whole run as a sequence chart. A click on a row moves the cursor to that step. Folded rounds are open while the cursor is in them.

import { useLayoutEffect, useMemo, useState } from 'preact/hooks';
import type { Path } from '../api.ts';
import { reveal } from '../reveal.ts';
import { headline, loopOf } from '../run/ending.ts';
import { duration } from '../run/time.ts';
import type { Frame } from '../run/walk.ts';
import { Split } from '../split.tsx';
import { useWidth } from '../width.ts';
import { Drawing } from './drawing.tsx';
import { ChartEnding } from './ending.tsx';
import { LINE_PX, type Layout, type Row, layout, numbersOf } from './layout.ts';
import { Reasons } from './reasons.tsx';
import { foldAround, withRoundsFolded } from './rounds.ts';

/** How much of the rows above the cursor stays visible below the names of the nodes. */
const CONTEXT_PX = 32;

interface RowProps {
  row: Row;
  /** The numbers in the margin. */
  numbers: string;
  tense: 'past' | 'present' | 'future';
  repeats: boolean;
  /** Whether a reason for the failure is about this row. */
  matters: boolean;
  isFair: boolean;
  visit: () => void;
}

function ChartRow({ row, numbers, tense, repeats, matters, isFair, visit }: RowProps) {
  const { step, height, lines, labels_px, time_ms } = row;
  return (
    <li class={`${tense} ${repeats ? 'repeats' : ''} ${matters ? 'matters' : ''}`}>
      <button
        type="button"
        style={{ height: `${height}px`, '--labels': `${labels_px}px` }}
        title={step?.text}
        aria-current={tense === 'present' ? 'step' : undefined}
        aria-expanded={step?.hidden ? false : undefined}
        onClick={visit}
      >
        <span class="spoken">{step ? `Step ${numbersOf(step)}: ${step.text}` : 'Start of the run'}</span>
        <span class="number" aria-hidden="true">
          {numbers}
        </span>
        {isFair ? <span class="fair">fair</span> : null}
        {time_ms === null ? null : <span class="time">{duration(time_ms)}</span>}
        <span class="labels">
          {lines.map(({ kind, text }, at) => (
            <span key={at} class={kind}>
              {text}
            </span>
          ))}
        </span>
      </button>
    </li>
  );
}

/** The names of the nodes and threads. As stairs, each has a line of its own, from which its lifeline leads down. */
function Names({ chart: { width, margin_px, lane_px, names, owners } }: { chart: Layout }) {
  return (
    <div
      class={`names ${names}`}
      style={{ width: `${width}px`, paddingLeft: `${margin_px}px` }}
      aria-hidden="true"
    >
      {owners.map(({ node, thread }, at) => (
        <div
          key={at}
          style={{ width: `${lane_px}px`, paddingTop: names === 'stairs' ? `${at * LINE_PX}px` : 0 }}
        >
          {thread === null ? (
            <span>{node}</span>
          ) : (
            <span class="thread" title={`${thread} at ${node}`}>
              {thread}
            </span>
          )}
        </div>
      ))}
    </div>
  );
}

function Toggle({
  label,
  checked,
  set,
}: {
  label: string;
  checked: boolean;
  set: (checked: boolean) => void;
}) {
  return (
    <label>
      <input type="checkbox" checked={checked} onChange={(event) => set(event.currentTarget.checked)} />{' '}
      {label}
    </label>
  );
}

interface ChartProps {
  frame: Frame;
  visit: (at: number) => void;
  /** Shows another run of the same model. */
  play: (path: Path) => void;
}

export function Chart({ frame, visit, play }: ChartProps) {
  const { run, at, failure } = frame;
  const [body, room_px] = useWidth<HTMLDivElement>();
  const [withChanges, setWithChanges] = useState(false);
  const [inner, setInner] = useState(false);
  const [allSteps, setAllSteps] = useState(false);
  const steps = (inner && run.inner) || run.steps;
  const open = foldAround(steps, at - run.uncounted);
  const fair = run.endings[0]?.fair ?? [];
  const loop = loopOf(run);
  const beforeLoop = loop === null ? null : loop - run.uncounted;
  const chart = useMemo(
    () =>
      layout(run.nodes, allSteps ? steps : withRoundsFolded(steps, open), room_px, {
        withChanges,
        failure,
        hasFairSteps: fair.length > 0,
        loop: beforeLoop,
        spawned: run.spawned,
      }),
    [run, failure, steps, room_px, withChanges, allSteps, open],
  );
  const positionOf = ({ step }: Row): number => (step ? step.step + run.uncounted : 0);
  const targetOf = (row: Row): number => positionOf({ ...row, step: row.step?.hidden?.[0] ?? row.step });
  // The inner system has several rows for some steps. Steps in which it does nothing share a row, and so do ticks and the two steps of a call.
  const reached = chart.rows.map(positionOf).find((position) => position >= at) ?? at;
  const cursor = chart.rows.findLastIndex((row) => positionOf(row) <= reached);
  const numbers = (row: Row): string => {
    if (positionOf(row) === reached && at < reached) return String(at - run.uncounted);
    return row.step ? numbersOf(row.step) : run.uncounted > 0 ? '' : '0';
  };
  const cited = new Set(run.reasons.flatMap(({ steps }) => steps));
  const matters = ({ step }: Row): boolean =>
    !!step && (cited.has(step.step) || (!!step.request && cited.has(step.step - 1)));
  const verdict = headline(run);
  useLayoutEffect(() => {
    const names_px = body.current?.querySelector<HTMLElement>('.names')?.offsetHeight ?? 0;
    // At the end, the steps that explain the failure come before the text below the rows.
    if (cursor === chart.rows.length - 1) {
      body.current?.scrollTo({ top: body.current.scrollHeight });
      reveal(body.current, '.matters .labels', { top: names_px, left: chart.margin_px });
    }
    reveal(body.current, '.present .labels', { top: names_px + CONTEXT_PX, left: chart.margin_px });
  }, [chart, cursor, verdict]);
  return (
    <section class="chart panel" aria-label="Run">
      <div class="head">
        <h2>Run</h2>
        {verdict ? (
          <p class="verdict bad" title={verdict}>
            {verdict}
          </p>
        ) : null}
        <p class="options">
          {run.inner ? <Toggle label="Inner system only" checked={inner} set={setInner} /> : null}
          {steps.some(({ rounds }) => rounds) ? (
            <Toggle label="All steps" checked={allSteps} set={setAllSteps} />
          ) : null}
          <Toggle label="All changes" checked={withChanges} set={setWithChanges} />
        </p>
      </div>
      <Split name="the chart above the reasons" direction="column" share={74}>
        <div ref={body} class="body">
          <Names chart={chart} />
          <div
            class="rows"
            style={{
              width: `${chart.width}px`,
              '--numbers': `${chart.numbers_px}px`,
              '--labels-left': `${chart.labels_left}px`,
            }}
          >
            <Drawing layout={chart} cursor={cursor} />
            <ol>
              {chart.rows.map((row, index) => (
                <ChartRow
                  key={index}
                  row={row}
                  numbers={numbers(row)}
                  tense={positionOf(row) === reached ? 'present' : index < cursor ? 'past' : 'future'}
                  repeats={loop !== null && positionOf(row) > loop}
                  matters={matters(row)}
                  isFair={fair.includes(positionOf(row))}
                  visit={() => visit(targetOf(row))}
                />
              ))}
            </ol>
          </div>
          <ChartEnding frame={frame} visit={visit} />
          {run.steps.length === 0 && run.possible && !verdict ? (
            <p class="hint quiet">Nothing has happened yet. Choose one of the next steps.</p>
          ) : null}
        </div>
        {run.reasons.length > 0 ? <Reasons frame={frame} visit={visit} play={play} /> : null}
      </Split>
    </section>
  );
}
