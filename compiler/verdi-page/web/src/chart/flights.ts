// Follows each packet from the step that sent it to the step that received or dropped it.

import type { Packet } from '../api.ts';
import type { RowStep } from './calls.ts';

/** The way of a packet between two rows of a chart. Row 0 is the start of the run, and row `n` shows `steps[n - 1]`. */
export interface Flight {
  packet: Packet;
  /** A packet is pending if it is still in flight at the end of the run. */
  fate: 'delivered' | 'lost' | 'pending';
  isCopy: boolean;
  /** Whether it is the answer that a call waits for. */
  isAnswer?: boolean;
  sent: number;
  /** The same as `sent` for a pending packet. */
  ended: number;
}

const isSentIn = ({ sent_in }: Packet, { step, request }: RowStep): boolean =>
  sent_in === step || (request !== undefined && sent_in === step - 1);

export function flights(steps: readonly RowStep[]): Flight[] {
  const origins = new Map<number, Flight>();
  const found: Flight[] = [];
  const end = (packet: Packet, fate: Flight['fate'], ended: number, isAnswer = false) => {
    // Without an origin, a packet was sent at the start, or the network made it up.
    const { sent, isCopy } = origins.get(packet.copy) ?? {
      sent: packet.sent_in === 0 ? 0 : ended,
      isCopy: false,
    };
    found.push({ packet, fate, isCopy, isAnswer, sent, ended });
  };
  const follow = (step: RowStep, row: number) => {
    if (step.packet && step.request) {
      // A whole call is drawn in its row, wherever its request was sent.
      const within = { fate: 'delivered', isCopy: false, sent: row, ended: row } as const;
      found.push({ ...within, packet: step.request }, { ...within, packet: step.packet, isAnswer: true });
    } else if (step.packet) end(step.packet, 'delivered', row, step.is_answer);
    for (const { act, packet } of step.acts) {
      if (!packet) continue;
      if (act === 'lose') end(packet, 'lost', row);
      // If packets are a set, sending one that is already in flight adds nothing.
      else if (!origins.has(packet.copy) && isSentIn(packet, step)) {
        origins.set(packet.copy, { packet, fate: 'pending', isCopy: act === 'add', sent: row, ended: row });
      }
    }
  };
  for (const [at, step] of steps.entries()) {
    for (const part of step.hidden ?? [step]) follow(part, at + 1);
  }

  for (const { packet } of found) origins.delete(packet.copy);
  const drawn = found.filter(({ sent, ended }) => sent !== ended || !steps[sent - 1]?.hidden);
  return [...drawn, ...origins.values()];
}
