// Follows each packet from the step that sent it to the step that received or dropped it.

import type { Packet, Step } from '../api.ts';

/** The way of a packet between two rows of a chart. Row 0 is the start of the run, and row `n` shows `steps[n - 1]`. */
export interface Flight {
  packet: Packet;
  /** A packet is pending if it is still in flight at the end of the run. */
  fate: 'delivered' | 'lost' | 'pending';
  isCopy: boolean;
  sent: number;
  /** The same as `sent` for a pending packet. */
  ended: number;
}

export function flights(steps: readonly Step[]): Flight[] {
  const origins = new Map<number, Flight>();
  const found: Flight[] = [];
  const end = (packet: Packet, fate: Flight['fate'], ended: number) => {
    // Without an origin, a packet was sent at the start, or the network made it up.
    const { sent, isCopy } = origins.get(packet.copy) ?? {
      sent: packet.sent_in === 0 ? 0 : ended,
      isCopy: false,
    };
    found.push({ packet, fate, isCopy, sent, ended });
  };
  steps.forEach((step, at) => {
    const row = at + 1;
    if (step.packet) end(step.packet, 'delivered', row);
    for (const { act, packet } of step.acts) {
      if (!packet) continue;
      if (act === 'lose') end(packet, 'lost', row);
      // If packets are a set, sending one that is already in flight adds nothing.
      else if (!origins.has(packet.copy) && packet.sent_in === step.step) {
        origins.set(packet.copy, { packet, fate: 'pending', isCopy: act === 'add', sent: row, ended: row });
      }
    }
  });
  for (const { packet } of found) origins.delete(packet.copy);
  return [...found, ...origins.values()];
}
