// Where the parts of a sequence chart are, in pixels. All labels are in a column to the right of the lanes, and each step has a row of its
// own. So no label covers an arrow, a lane or another label.

import type { Explanation, Step } from '../api.ts';
import { timeAfter } from '../run/time.ts';
import { CHARACTER_PX } from '../width.ts';
import { type RowStep, withWholeCalls } from './calls.ts';
import { type Flight, flights } from './flights.ts';
import { type Label, labels, networkAct, wrap } from './labels.ts';
import { type Lane, type Lifetime, laneIndex, lanesOf, lifetimes, threadAt } from './lanes.ts';
import { gaps, withoutTicks } from './scale.ts';

/** The least width of the column with the numbers of the steps. */
export const NUMBERS_PX = 36;
/** The width of the column with the times, if the run has them. */
const TIMES_PX = 52;
/** The width of the column that marks fair steps, if the run has a loop. */
const FAIR_PX = 40;
export const LINE_PX = 15;
const ROW_PADDING_PX = 6;
/** The range of the width of lanes that are narrower than their names. */
const LANE_MIN_PX = 24;
const LANE_MAX_PX = 110;
/** An upper bound for the width of a character in the name of a node. */
const NAME_CHARACTER_PX = 8.5;
/** With more nodes than this, a line for each name would take too much of the panel. */
const STAIRS_MAX = 5;
/** Threads get no lanes of their own if the chart would have more lanes than this. */
const LANES_MAX = 10;
/** Lanes get narrower to leave up to this much room for labels. */
const LABELS_PX = 400;
/** They leave room for so many characters even if all labels are shorter, so that they rarely move while a run grows. */
const LABEL_USUAL = 36;
/** With less room for labels, the chart is wider than its panel. */
const LABELS_MIN_PX = 150;
/** The space on both sides of the labels. */
const GAP_PX = 8;
const LINES_MAX = 12;
/** How far a lost packet gets on its way. */
const LOST_AT = 0.6;
/** The extent of the arrow of a pending packet. */
const STUB: Point = { x: 9, y: 15 };
/** How far the arrows of a whole call are above and below its row. */
const CALL_PX = 3.5;

export interface Point {
  x: number;
  y: number;
}

export interface Row {
  /** `null` for the start of the run. */
  step: RowStep | null;
  top: number;
  height: number;
  /** The time after the step, if it differs from that of the row above. */
  time_ms: number | null;
  /** Where the labels begin, from the top of the row. */
  labels_px: number;
  /** Where the event is drawn. */
  point: Point;
  /** Whether the event is on a lifeline. */
  hasDot: boolean;
  lines: Label[];
}

export interface Arrow extends Flight {
  from: Point;
  to: Point;
  /** For an arrow that passes other rows: the gap between two lanes that it follows, so that it touches none of their events. */
  gap_x: number | null;
}

/** The part of a lifeline in which its thread exists. */
export interface Bar {
  x: number;
  top: number;
  bottom: number;
}

export interface Layout {
  width: number;
  height: number;
  /** The width of the column with the numbers. */
  numbers_px: number;
  /** The width of the columns with numbers, times and marks. */
  margin_px: number;
  lane_px: number;
  /** The names of the nodes are side by side, each on a line of its own, or turned by a right angle. */
  names: 'beside' | 'stairs' | 'turned';
  /** The position of each lifeline. */
  lanes: number[];
  /** The node or thread of each lifeline. */
  owners: Lane[];
  bars: Bar[];
  /** Where the labels begin. */
  labels_left: number;
  rows: Row[];
  arrows: Arrow[];
}

export interface Options {
  withChanges?: boolean;
  /** What is wrong with the run. The changes that explain it are always shown. */
  failure?: Explanation | null;
  hasFairSteps?: boolean;
  /** The step after which a loop begins. */
  loop?: number | null;
  /** What the nodes spawn when they start. */
  spawned?: readonly string[];
}

/** The position of a node's lifeline or, if one of its threads runs in the step, of that thread's. */
type LaneOf = (node: string, step?: Step | null) => number;

const lostAt = (src: number, dst: number): number =>
  src === dst ? src - STUB.x : src + (dst - src) * LOST_AT;

/** Where the event of a step is. If the step drops a packet, `sender` is the step that sent it. */
function place(
  step: Step,
  sender: Step | undefined,
  lane: LaneOf,
  margin_px: number,
): { x: number; hasDot: boolean } {
  const act = networkAct(step);
  if (act?.packet && act.act === 'lose')
    return { x: lostAt(lane(act.packet.src, sender), lane(act.packet.dst)), hasDot: false };
  const node = step.node ?? (act?.packet ?? step.acts.find(({ act }) => act === 'send')?.packet)?.src;
  return { x: node === undefined ? margin_px : lane(node, step), hasDot: node !== undefined };
}

function arrow(flight: Flight, rows: Row[], lane: LaneOf, lane_px: number): Arrow {
  const src = lane(flight.packet.src, rows[flight.sent]?.step);
  const dst = lane(flight.packet.dst, flight.fate === 'delivered' ? rows[flight.ended]?.step : null);
  const isOfCall = flight.fate === 'delivered' && rows[flight.ended]?.step?.request !== undefined;
  const shift = isOfCall ? (flight.isAnswer ? CALL_PX : -CALL_PX) : 0;
  const y = (row: number) => (rows[row]?.point.y ?? 0) + shift;
  const from = { x: src, y: y(flight.sent) };
  const to = {
    delivered: { x: dst, y: y(flight.ended) },
    lost: { x: lostAt(src, dst), y: y(flight.ended) },
    pending: { x: src + (dst < src ? -STUB.x : STUB.x), y: from.y + STUB.y },
  }[flight.fate];
  const isLong = flight.fate === 'delivered' && flight.ended > flight.sent + 1;
  return { ...flight, from, to, gap_x: isLong ? dst - ((dst < src ? -1 : 1) * lane_px) / 2 : null };
}

/** The bars of the threads that have lanes. */
function bars(lives: Lifetime[], chart: Pick<Layout, 'owners' | 'lanes' | 'rows' | 'height'>): Bar[] {
  const y = (row: number) => chart.rows[row]?.point.y ?? chart.height;
  return lives.flatMap(({ node, thread, first, last }) => {
    const x = chart.lanes[chart.owners.findIndex((it) => it.node === node && it.thread === thread)];
    return x === undefined ? [] : [{ x, top: y(first), bottom: y(last) }];
  });
}

/** How wide the lanes are if they share `room_px`, and how their names are written. */
function lanesIn(nodes: readonly string[], room_px: number): Pick<Layout, 'lane_px' | 'names'> {
  const share_px = Math.floor(room_px / Math.max(1, nodes.length));
  const name_px = Math.ceil(Math.max(0, ...nodes.map(({ length }) => length)) * NAME_CHARACTER_PX) + GAP_PX;
  const lane_px = Math.max(LANE_MIN_PX, Math.min(share_px, LANE_MAX_PX));
  if (name_px <= Math.max(share_px, lane_px)) return { lane_px: Math.max(name_px, lane_px), names: 'beside' };
  return { lane_px, names: nodes.length <= STAIRS_MAX ? 'stairs' : 'turned' };
}

/** The numbers of the steps in a row. */
export const numbersOf = ({ step, request }: RowStep): string =>
  request ? `${step - 1}-${step}` : `${step}`;

/** Lays out a chart for a panel that is `room_px` wide. The chart is wider if there are too many nodes. */
export function layout(
  nodes: readonly string[],
  run: readonly Step[],
  room_px: number,
  { withChanges = false, failure = null, hasFairSteps = false, loop = null, spawned = [] }: Options = {},
): Layout {
  const steps = withWholeCalls(withoutTicks(run, loop), loop);
  const start_ms = timeAfter(steps, 0);
  const digits = steps.reduce((most, step) => Math.max(most, numbersOf(step).length), 0);
  const numbers_px = Math.max(NUMBERS_PX, Math.ceil(digits * CHARACTER_PX) + 12);
  const margin_px = numbers_px + (start_ms === null ? 0 : TIMES_PX) + (hasFairSteps ? FAIR_PX : 0);
  const all = flights(steps);
  const texts = steps.map((step, at) => {
    const pending = all.filter(({ fate, sent }) => fate === 'pending' && sent === at + 1);
    return labels(
      step,
      pending.map(({ packet }) => packet),
      withChanges,
      failure,
    );
  });
  const longest = texts.flat().reduce((most, { text }) => Math.max(most, text.length), LABEL_USUAL);

  const lives = lifetimes(steps);
  const fitting = Math.floor((room_px - margin_px - GAP_PX - LABELS_MIN_PX) / LANE_MIN_PX);
  const owners = lanesOf(nodes, lives, Math.min(LANES_MAX, fitting));
  const { lane_px, names } = lanesIn(
    owners.map(({ node, thread }) => thread ?? node),
    room_px - margin_px - Math.min(LABELS_PX, longest * CHARACTER_PX + 2 * GAP_PX),
  );
  const lanes = owners.map((_, at) => margin_px + lane_px * (at + 0.5));
  const lane: LaneOf = (node, step) => lanes[laneIndex(owners, node, threadAt(node, step))] ?? margin_px;
  const labels_left = margin_px + lane_px * lanes.length + GAP_PX;
  const width = Math.max(room_px, labels_left + LABELS_MIN_PX);
  const room = Math.floor((width - labels_left - GAP_PX) / CHARACTER_PX);

  const rows: Row[] = [];
  let height = 0;
  const add = (
    step: RowStep | null,
    { x, hasDot }: ReturnType<typeof place>,
    gap_px: number,
    texts: Label[],
  ) => {
    const lines = texts.flatMap(({ kind, text, brief }) =>
      wrap(text.length > room ? (brief ?? text) : text, room, LINES_MAX).map((text) => ({ kind, text })),
    );
    // An event happens after the time that passes before it. A row that only says so is centred in its gap.
    const labels_px = ROW_PADDING_PX + (step?.event === 'folded' ? gap_px / 2 : gap_px);
    const own_px = lines.length * LINE_PX + 2 * ROW_PADDING_PX + gap_px;
    const time_ms = !step ? start_ms : gap_px > 0 || step.hidden ? (step.at_ms ?? null) : null;
    const point = { x, y: height + labels_px + LINE_PX / 2 };
    rows.push({ step, top: height, height: own_px, time_ms, labels_px, point, hasDot, lines });
    height += own_px;
  };
  const start = [steps[0]?.event === 'start' ? 'before the start' : 'start', ...spawned];
  add(
    null,
    { x: margin_px, hasDot: false },
    0,
    start.map((text) => ({ kind: 'note', text })),
  );
  const gaps_px = gaps(steps);
  for (const [at, step] of steps.entries()) {
    const lost = all.find(({ fate, ended }) => fate === 'lost' && ended === at + 1);
    add(step, place(step, lost && steps[lost.sent - 1], lane, margin_px), gaps_px[at] ?? 0, texts[at] ?? []);
  }

  const arrows = all.map((flight) => arrow(flight, rows, lane, lane_px));
  return {
    width,
    height,
    numbers_px,
    margin_px,
    lane_px,
    names,
    lanes,
    owners,
    bars: bars(lives, { owners, lanes, rows, height }),
    labels_left,
    rows,
    arrows,
  };
}
