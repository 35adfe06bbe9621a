// Where the parts of a sequence chart are, in pixels. Each step has a row of its own, so labels never overlap.

import type { Step } from '../api.ts';
import { timeAfter } from '../run/time.ts';
import { CHARACTER_PX } from '../width.ts';
import { type Flight, flights } from './flights.ts';
import { type Label, labels, networkAct, wrap } from './labels.ts';
import { gaps, withoutTicks } from './scale.ts';

/** The width of the column with the numbers of the steps. */
export const NUMBERS_PX = 36;
/** The width of the column with the times, if the run has them. */
const TIMES_PX = 52;
/** The width of the column that marks fair steps, if the run has a loop. */
const FAIR_PX = 40;
const LINE_PX = 15;
const ROW_PADDING_PX = 7;
const LANE_MIN_PX = 84;
/** Lanes grow beyond this width only if that leaves room for labels outside the outer lifelines. */
const LANE_PX = 140;
/** The distance of a label from its event, with the label's padding. */
const GAP_PX = 13;
const LINES_MAX = 6;
/** How far a lost packet gets on its way. */
const LOST_AT = 0.6;
/** The extent of the arrow of a pending packet. */
const STUB: Point = { x: 10, y: 17 };

export interface Point {
  x: number;
  y: number;
}

export interface Row {
  /** `null` for the start of the run. */
  step: Step | null;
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
  /** The labels are on this side of the event. */
  side: 'left' | 'right';
  lines: Label[];
}

export interface Arrow extends Flight {
  from: Point;
  to: Point;
}

export interface Layout {
  width: number;
  height: number;
  /** The width of the columns with numbers, times and marks. */
  margin_px: number;
  lane_px: number;
  /** Where the first lane begins. */
  left: number;
  /** The position of each lifeline. */
  lanes: number[];
  rows: Row[];
  arrows: Arrow[];
}

type LaneOf = (node: string) => number;

const lostAt = (src: number, dst: number): number =>
  src === dst ? src - 2 * STUB.x : src + (dst - src) * LOST_AT;

/** Where the event of a step is, and the side of it that no arrow comes from. */
function place(
  step: Step,
  lane: LaneOf,
  margin_px: number,
): { x: number; hasDot: boolean; free: Row['side'] } {
  const act = networkAct(step);
  const packet = step.packet ?? act?.packet ?? step.acts.find(({ act }) => act === 'send')?.packet;
  const [src, dst] = packet ? [lane(packet.src), lane(packet.dst)] : [0, 0];
  if (step.packet) return { x: dst, hasDot: true, free: src > dst ? 'left' : 'right' };
  if (act?.act === 'lose') return { x: lostAt(src, dst), hasDot: false, free: src > dst ? 'left' : 'right' };
  const node = step.node ?? packet?.src;
  return {
    x: node === undefined ? margin_px : lane(node),
    hasDot: node !== undefined,
    free: dst > src ? 'left' : 'right',
  };
}

/** Puts labels on the free side of an event if they fit there, and otherwise on the side with more room. */
function fitted(
  all: Label[],
  free: Row['side'],
  room_px: Record<Row['side'], number>,
): Pick<Row, 'side' | 'lines'> {
  const room = (side: Row['side']) => Math.floor((room_px[side] - GAP_PX) / CHARACTER_PX);
  // A note may take a second line rather than push the event's label to the side of its arrow.
  const fits = all.every(
    ({ kind, text, brief }) => (brief && kind !== 'event' ? brief.length / 1.5 : text.length) <= room(free),
  );
  const side =
    fits || room_px.left === room_px.right ? free : room_px.left > room_px.right ? 'left' : 'right';
  const most = Math.max(8, room(side));
  const lines = ({ kind, text, brief }: Label) =>
    wrap(text.length > most ? (brief ?? text) : text, most, LINES_MAX).map((text) => ({ kind, text }));
  return { side, lines: all.flatMap(lines) };
}

function arrow(flight: Flight, rows: Row[], lane: LaneOf): Arrow {
  const [src, dst] = [lane(flight.packet.src), lane(flight.packet.dst)];
  const y = (row: number) => rows[row]?.point.y ?? 0;
  const from = { x: src, y: y(flight.sent) };
  const to = {
    delivered: { x: dst, y: y(flight.ended) },
    lost: { x: lostAt(src, dst), y: y(flight.ended) },
    pending: { x: src + (dst < src ? -STUB.x : STUB.x), y: from.y + STUB.y },
  }[flight.fate];
  return { ...flight, from, to };
}

/** Lays out a chart for a panel that is `room_px` wide. The chart is wider if there are too many nodes. */
export function layout(
  nodes: readonly string[],
  run: readonly Step[],
  room_px: number,
  withChanges: boolean,
  hasFairSteps = false,
  loop: number | null = null,
): Layout {
  const steps = withoutTicks(run, loop);
  const start_ms = timeAfter(steps, 0);
  const margin_px = NUMBERS_PX + (start_ms === null ? 0 : TIMES_PX) + (hasFairSteps ? FAIR_PX : 0);
  const share_px = Math.floor((room_px - margin_px) / Math.max(1, nodes.length));
  const lane_px = Math.max(LANE_MIN_PX, Math.min(share_px, Math.max(LANE_PX, room_px / (nodes.length + 2))));
  const width = Math.max(room_px, margin_px + lane_px * nodes.length);
  const left = (margin_px + width - lane_px * nodes.length) / 2;
  const lane: LaneOf = (node) => left + lane_px * (nodes.indexOf(node) + 0.5);
  const all = flights(steps);
  const rows: Row[] = [];
  let height = 0;
  const add = (
    step: Step | null,
    x: number,
    gap_px: number,
    row: Pick<Row, 'side' | 'lines' | 'hasDot' | 'time_ms'>,
  ) => {
    // An event happens after the time that passes before it. A row that only says so is centred in its gap.
    const labels_px = ROW_PADDING_PX + (step?.event === 'folded' ? gap_px / 2 : gap_px);
    const own_px = row.lines.length * LINE_PX + 2 * ROW_PADDING_PX + gap_px;
    rows.push({
      ...row,
      step,
      top: height,
      height: own_px,
      labels_px,
      point: { x, y: height + labels_px + LINE_PX / 2 },
    });
    height += own_px;
  };
  add(null, margin_px, 0, {
    side: 'right',
    lines: [{ kind: 'note', text: steps[0]?.event === 'start' ? 'before the start' : 'start' }],
    hasDot: false,
    time_ms: start_ms,
  });
  const gaps_px = gaps(steps);
  steps.forEach((step, at) => {
    const { x, hasDot, free } = place(step, lane, margin_px);
    const pending = all
      .filter(({ fate, sent }) => fate === 'pending' && sent === rows.length)
      .map(({ packet }) => packet);
    const visible = (room: number) => Math.min(room, room_px - margin_px);
    const text = fitted(labels(step, pending, withChanges), free, {
      left: visible(x - margin_px),
      right: visible(width - x),
    });
    const gap_px = gaps_px[at] ?? 0;
    add(step, x, gap_px, { ...text, hasDot, time_ms: gap_px > 0 ? (step.at_ms ?? null) : null });
  });
  return {
    width,
    height,
    margin_px,
    lane_px,
    left,
    lanes: nodes.map(lane),
    rows,
    arrows: all.map((flight) => arrow(flight, rows, lane)),
  };
}
