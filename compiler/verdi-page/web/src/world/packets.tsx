// The packets in flight. Those that the last step added are marked.

import type { World } from '../api.ts';

/** The most packets that are listed. */
const PACKETS_MAX = 100;

type InFlight = World['packets'][number];

const key = ({ body, src, dst }: InFlight): string => `${body} ${src} ${dst}`;

export function Packets({ now, before, wanted }: { now: World; before: World | null; wanted: (text: string) => boolean }) {
  const copies = new Map((before ?? now).packets.map((packet) => [key(packet), packet.copies]));
  const packets = now.packets.filter((packet) => wanted(key(packet)));
  const unlisted = now.packets.length - Math.min(packets.length, PACKETS_MAX);
  return (
    <div>
      <h3>In flight</h3>
      <ul class="packets">
        {now.packets.length === 0 ? <li class="quiet">No packets.</li> : null}
        {packets.slice(0, PACKETS_MAX).map((packet) => (
          <li key={key(packet)}>
            <span class="quiet">
              {packet.src} → {packet.dst}
            </span>{' '}
            <code>{packet.copies > (copies.get(key(packet)) ?? 0) ? <ins>{packet.body}</ins> : packet.body}</code>
            {packet.copies > 1 ? <b> ×{packet.copies}</b> : null}
          </li>
        ))}
        {unlisted > 0 ? <li class="quiet">{unlisted} more are not listed. Use the filter to choose which are.</li> : null}
      </ul>
    </div>
  );
}
