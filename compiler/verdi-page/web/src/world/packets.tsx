// The packets in flight. Those that the last step added or removed are marked.

import type { World } from '../api.ts';

/** The most packets that are listed. */
const PACKETS_MAX = 100;

type InFlight = World['packets'][number];

const key = ({ body, src, dst }: InFlight): string => `${body} ${src} ${dst}`;

/** `before` is the number of copies one step earlier. */
type PacketChange = InFlight & { before: number };

/** The packets of both worlds. Those that differ only in what is not shown, such as their age or the wait that they belong to, count as copies. */
export function packetChanges(before: InFlight[], now: InFlight[]): PacketChange[] {
  const found = new Map(
    [...now, ...before].map((packet) => [key(packet), { ...packet, copies: 0, before: 0 }]),
  );
  for (const [packets, count] of [
    [now, 'copies'],
    [before, 'before'],
  ] as const) {
    for (const packet of packets) {
      const change = found.get(key(packet));
      if (change) change[count] += packet.copies;
    }
  }
  return [...found.values()];
}

function Body({ body, copies, before }: PacketChange) {
  if (copies === 0) return <del>{body}</del>;
  return copies > before ? <ins>{body}</ins> : <>{body}</>;
}

export function Packets({
  now,
  before,
  wanted,
}: {
  now: World;
  before: World | null;
  wanted: (text: string) => boolean;
}) {
  const all = packetChanges((before ?? now).packets, now.packets);
  const packets = all.filter((packet) => wanted(key(packet)));
  const unlisted = all.length - Math.min(packets.length, PACKETS_MAX);
  return (
    <div>
      <h3>In flight</h3>
      <ul class="packets">
        {all.length === 0 ? <li class="quiet">No packets.</li> : null}
        {packets.slice(0, PACKETS_MAX).map((packet) => (
          <li key={key(packet)}>
            <span class="quiet">
              {packet.src} → {packet.dst}
            </span>{' '}
            <code>
              <Body {...packet} />
            </code>{' '}
            {packet.before > Math.max(1, packet.copies) ? <del>×{packet.before}</del> : null}
            {packet.copies > 0 && Math.max(packet.before, packet.copies) > 1 ? (
              <b> ×{packet.copies}</b>
            ) : null}
          </li>
        ))}
        {unlisted > 0 ? (
          <li class="quiet">{unlisted} more not shown. Use the filter to find a packet.</li>
        ) : null}
      </ul>
    </div>
  );
}
