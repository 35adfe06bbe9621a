// The buttons and keys that move the cursor.

import type { Address, Navigate } from './address.ts';
import { useKeys } from './keys.ts';
import { type Move, moved } from './run/cursor.ts';
import { loopOf } from './run/ending.ts';
import { duration, timeAfter } from './run/time.ts';
import type { Frame } from './run/walk.ts';

const CONTROLS: { move: Move; label: string; key: string; hint: string }[] = [
  { move: 'first', label: 'Start', key: 'Home', hint: '⇤' },
  { move: 'previous', label: 'Previous', key: 'ArrowLeft', hint: '←' },
  { move: 'next', label: 'Next', key: 'ArrowRight', hint: '→' },
  { move: 'last', label: 'End', key: 'End', hint: '⇥' },
];

interface ControlsProps {
  frame: Frame;
  push: Navigate;
  replace: Navigate;
}

export function Controls({ frame: { at, run }, push, replace }: ControlsProps) {
  const { length } = run.path;
  const loop = loopOf(run);
  const time_ms = timeAfter(run.steps, at);
  // Moves start from the address rather than the frame, so that none is lost while an answer is on its way.
  const after =
    (move: Move) =>
    ({ at, path }: Address) =>
      path ? { at: moved(move, at ?? path.length, path.length, loop) } : {};
  useKeys(
    Object.fromEntries(
      CONTROLS.map(({ move, key }) => [
        key,
        (event: KeyboardEvent) => (event.repeat ? replace : push)(after(move)),
      ]),
    ),
  );
  return (
    <div class="controls">
      {CONTROLS.map(({ move, label, key, hint }) => (
        <button
          key={move}
          type="button"
          title={`Key: ${key.replace('Arrow', '')}`}
          aria-keyshortcuts={key}
          aria-disabled={moved(move, at, length, loop) === at}
          onClick={() => push(after(move))}
        >
          <span aria-hidden="true">{hint}</span> {label}
        </button>
      ))}
      <output>
        {at < run.uncounted ? 'Before the start' : `Step ${at - run.uncounted} of ${length - run.uncounted}`}
      </output>
      {time_ms === null ? null : <span class="quiet">at {duration(time_ms)}</span>}
    </div>
  );
}
