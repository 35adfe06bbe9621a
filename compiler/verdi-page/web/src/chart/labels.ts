// The text that a sequence chart shows for a step.

import type { Act, Explanation, Packet, Step } from '../api.ts';
import type { RowStep } from './calls.ts';
import { isRelevant } from './relevance.ts';

/** A message that is longer than this is abbreviated in notes, if it does not fit on the line. */
const BODY_MAX = 32;
const INDENT = '  ';

export interface Label {
  kind: 'event' | 'output' | 'change' | 'note' | 'bad';
  text: string;
  /** What is shown instead of a text that needs more than one line. */
  brief?: string;
}

/** The act of a step in which the network only drops or duplicates one packet. */
export function networkAct({ event, acts }: Step): Act | undefined {
  return event === 'network' && acts.length === 1 ? acts[0] : undefined;
}

/** One label for each message among some packets, so that a broadcast takes one line. The world lists these packets in full. */
function byMessage(kind: Label['kind'], prefix: string, packets: Packet[]): Label[] {
  return [...new Set(packets.map(({ body }) => body))].map((body) => {
    const receivers = packets.filter((packet) => packet.body === body).map(({ dst }) => dst);
    const { size } = new Set(receivers);
    const to = `${size > 1 ? `${size} nodes` : receivers[0]}${receivers.length > size ? ` (${receivers.length} packets)` : ''}`;
    const brief = body.length > BODY_MAX ? body.replace(/\(.*/, '(…)') : body;
    return { kind, text: `${prefix} ${body} to ${to}`, brief: `${prefix} ${brief} to ${to}` };
  });
}

/**
 * The labels of a step, beginning with its event. A packet is named by the step that receives or drops it. `pending` are the packets of this step
 * for which the run has no such step.
 */
export function labels(
  step: RowStep,
  pending: Packet[],
  withChanges: boolean,
  failure: Explanation | null = null,
): Label[] {
  const found: Label[] = [];
  const add = (kind: Label['kind'], text: string) => found.push({ kind, text });
  if (step.hidden) {
    add('note', `▸ ${step.text}`);
    for (const change of step.rounds?.changes ?? []) add('change', change);
    return found;
  }

  const isBad = step.event === 'crash' || networkAct(step)?.act === 'lose';
  // An arrow says that a packet is delivered.
  add(isBad ? 'bad' : step.event === 'folded' ? 'note' : 'event', step.text.replace(/^deliver /, ''));
  const changes = step.changes.filter((change) => withChanges || isRelevant(change, failure));
  for (const { node, field, before, after } of changes)
    add('change', `${node === null ? '' : `${node}.`}${field}: ${before} → ${after}`);
  for (const { text, is_spawn } of step.threads ?? []) {
    if (is_spawn || withChanges) add(is_spawn ? 'note' : 'change', text);
  }
  for (const { act, body, caller } of step.acts) {
    if (act === 'output') add('output', `output ${body}${caller ? ` to caller ${caller}` : ''}`);
  }
  if (!networkAct(step)) {
    const lost = step.acts.flatMap(({ act, packet }) => (act === 'lose' && packet ? [packet] : []));
    found.push(...byMessage('note', 'still in flight:', pending), ...byMessage('bad', 'drop', lost));
  }
  if (step.ignored) add('note', 'ignored: no handler takes it');
  if (step.unsent) add('bad', 'no such message was in flight');
  if (step.fault) add('bad', step.fault);
  return found;
}

/** Breaks a text into lines of at most `room` characters, after commas, at spaces or after `(` and `.` where possible. It is cut only if it needs more than `lines_max` lines. */
export function wrap(text: string, room: number, lines_max: number): string[] {
  if (text.length <= room) return [text];
  if (lines_max === 1) return [`${text.slice(0, room - 1)}…`];
  const [comma, space] = [text.lastIndexOf(', ', room - 1) + 1, text.lastIndexOf(' ', room)];
  const inside = Math.max(...['(', '.'].map((sign) => text.lastIndexOf(sign, room - 1) + 1));
  const end = comma > room / 2 ? comma : ([space, inside].find((end) => end > INDENT.length) ?? room);
  return [text.slice(0, end), ...wrap(INDENT + text.slice(end).trimStart(), room, lines_max - 1)];
}
