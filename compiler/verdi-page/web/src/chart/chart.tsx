// The whole run as a sequence chart. A click on a row moves the cursor to that step.

import { useLayoutEffect, useMemo, useState } from 'preact/hooks';
import { reveal } from '../reveal.ts';
import { type Ending, continuation, headline } from '../run/ending.ts';
import type { Frame } from '../run/walk.ts';
import { useWidth } from '../width.ts';
import { Drawing } from './drawing.tsx';
import { NUMBERS_PX, type Row, layout } from './layout.ts';

/** The height of the names of the nodes, and of some context below them. */
const HEAD_PX = 56;

const numberOf = ({ step }: Row): number => step?.step ?? 0;

interface RowProps {
  row: Row;
  width: number;
  tense: 'past' | 'present' | 'future';
  repeats: boolean;
  visit: (at: number) => void;
}

function ChartRow({ row, width, tense, repeats, visit }: RowProps) {
  const { step, height, point, side, lines } = row;
  return (
    <li class={`${tense} ${repeats ? 'repeats' : ''}`}>
      <button type="button" style={{ height: `${height}px` }} title={step?.text} aria-current={tense === 'present' ? 'step' : undefined} onClick={() => visit(numberOf(row))}>
        <span class="spoken">{step ? `Step ${step.step}: ${step.text}` : 'Start of the run'}</span>
        <span class="number" aria-hidden="true">
          {numberOf(row)}
        </span>
        <span class={`labels ${side}`} style={side === 'right' ? { left: `${point.x}px` } : { right: `${width - point.x}px` }}>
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

function Toggle({ label, checked, set }: { label: string; checked: boolean; set: (checked: boolean) => void }) {
  return (
    <label>
      <input type="checkbox" checked={checked} onChange={(event) => set(event.currentTarget.checked)} /> {label}
    </label>
  );
}

export function Chart({ frame: { run, at }, ending, visit }: { frame: Frame; ending: Ending | null; visit: (at: number) => void }) {
  const [body, room_px] = useWidth<HTMLDivElement>();
  const [withChanges, setWithChanges] = useState(false);
  const [inner, setInner] = useState(false);
  const steps = (inner && run.inner) || run.steps;
  const chart = useMemo(() => layout(run.nodes, steps, room_px, withChanges), [run, steps, room_px, withChanges]);
  // The inner system has several rows for some steps, and one row for all steps in which it does nothing.
  const reached = chart.rows.map(numberOf).find((number) => number >= at) ?? at;
  const cursor = chart.rows.findLastIndex((row) => numberOf(row) <= reached);
  const loop = ending?.loop ?? null;
  const verdict = headline(run, ending);
  useLayoutEffect(() => {
    if (cursor === chart.rows.length - 1) body.current?.scrollTo({ top: chart.height });
    reveal(body.current, '.present .labels', { top: HEAD_PX, left: NUMBERS_PX });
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
          <Toggle label="State changes" checked={withChanges} set={setWithChanges} />
        </p>
      </div>
      <div ref={body} class="body">
        <div class="names" style={{ width: `${chart.width}px`, paddingLeft: `${chart.left}px` }} aria-hidden="true">
          {run.nodes.map((node) => (
            <span key={node} title={node} style={{ width: `${chart.lane_px}px` }}>
              {node}
            </span>
          ))}
        </div>
        <div class="rows" style={{ width: `${chart.width}px` }}>
          <Drawing layout={chart} cursor={cursor} />
          <ol>
            {chart.rows.map((row, index) => (
              <ChartRow
                key={index}
                row={row}
                width={chart.width}
                tense={numberOf(row) === reached ? 'present' : index < cursor ? 'past' : 'future'}
                repeats={loop !== null && numberOf(row) > loop}
                visit={visit}
              />
            ))}
          </ol>
        </div>
        {loop === null ? null : <p class="loop">↺ From here on, {continuation(loop, run.steps.length)}.</p>}
        {run.steps.length === 0 && loop === null ? <p class="hint quiet">Nothing has happened yet. Choose one of the next steps.</p> : null}
      </div>
    </section>
  );
}
