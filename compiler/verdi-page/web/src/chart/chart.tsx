// The whole run as a sequence chart. A click on a row moves the cursor to that step.

import { useLayoutEffect, useMemo, useState } from 'preact/hooks';
import { reveal } from '../reveal.ts';
import { continuation, headline, loopOf } from '../run/ending.ts';
import { duration } from '../run/time.ts';
import type { Frame } from '../run/walk.ts';
import { useWidth } from '../width.ts';
import { Drawing } from './drawing.tsx';
import { type Row, layout } from './layout.ts';

/** The height of the names of the nodes, and of some context below them. */
const HEAD_PX = 56;

interface RowProps {
  row: Row;
  /** The number in the margin. */
  number: number;
  width: number;
  tense: 'past' | 'present' | 'future';
  repeats: boolean;
  isFair: boolean;
  visit: () => void;
}

function ChartRow({ row, number, width, tense, repeats, isFair, visit }: RowProps) {
  const { step, height, point, side, lines, labels_px, time_ms } = row;
  const place = side === 'right' ? { left: `${point.x}px` } : { right: `${width - point.x}px` };
  return (
    <li class={`${tense} ${repeats ? 'repeats' : ''}`}>
      <button
        type="button"
        style={{ height: `${height}px`, '--labels': `${labels_px}px` }}
        title={step?.text}
        aria-current={tense === 'present' ? 'step' : undefined}
        onClick={visit}
      >
        <span class="spoken">{step ? `Step ${step.step}: ${step.text}` : 'Start of the run'}</span>
        <span class="number" aria-hidden="true">
          {number < 0 ? '' : number}
        </span>
        {isFair ? <span class="fair">fair</span> : null}
        {time_ms === null ? null : <span class="time">{duration(time_ms)}</span>}
        <span class={`labels ${side}`} style={place}>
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

export function Chart({ frame: { run, at }, visit }: { frame: Frame; visit: (at: number) => void }) {
  const [body, room_px] = useWidth<HTMLDivElement>();
  const [withChanges, setWithChanges] = useState(false);
  const [inner, setInner] = useState(false);
  const steps = (inner && run.inner) || run.steps;
  const fair = run.endings[0]?.fair ?? [];
  const loop = loopOf(run);
  const beforeLoop = loop === null ? null : loop - run.uncounted;
  const chart = useMemo(
    () => layout(run.nodes, steps, room_px, withChanges, fair.length > 0, beforeLoop),
    [run, steps, room_px, withChanges],
  );
  const positionOf = ({ step }: Row): number => (step ? step.step + run.uncounted : 0);
  // The inner system has several rows for some steps. Steps in which it does nothing share a row, and so do ticks.
  const reached = chart.rows.map(positionOf).find((position) => position >= at) ?? at;
  const cursor = chart.rows.findLastIndex((row) => positionOf(row) <= reached);
  const verdict = headline(run);
  useLayoutEffect(() => {
    if (cursor === chart.rows.length - 1) body.current?.scrollTo({ top: chart.height });
    reveal(body.current, '.present .labels', { top: HEAD_PX, left: chart.margin_px });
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
        <div
          class="names"
          style={{ width: `${chart.width}px`, paddingLeft: `${chart.left}px` }}
          aria-hidden="true"
        >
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
                number={(positionOf(row) === reached ? at : positionOf(row)) - run.uncounted}
                width={chart.width}
                tense={positionOf(row) === reached ? 'present' : index < cursor ? 'past' : 'future'}
                repeats={loop !== null && positionOf(row) > loop}
                isFair={fair.includes(positionOf(row))}
                visit={() => visit(positionOf(row))}
              />
            ))}
          </ol>
        </div>
        {loop === null ? null : (
          <p class="loop">
            ↺ From here on, {continuation(loop - run.uncounted, run.path.length - run.uncounted)}.
          </p>
        )}
        {run.steps.length === 0 && run.possible && !verdict ? (
          <p class="hint quiet">Nothing has happened yet. Choose one of the next steps.</p>
        ) : null}
      </div>
    </section>
  );
}
