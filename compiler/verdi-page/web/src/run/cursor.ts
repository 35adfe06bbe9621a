// How the cursor moves along a run. It is the number of steps that lead to the world that is shown.

import type { Path } from '../api.ts';

export type Move = 'first' | 'previous' | 'next' | 'last';

/** The cursor after a move. `loop` is the world that an infinite run returns to: its last step is followed by the first one that repeats. */
export function moved(move: Move, at: number, length: number, loop: number | null): number {
  switch (move) {
    case 'first':
      return 0;
    case 'previous':
      return Math.max(0, at - 1);
    case 'next':
      return Math.min(length, (at === length ? (loop ?? at) : at) + 1);
    case 'last':
      return length;
  }
}

/** Takes a step at the cursor. The run is kept if it continues with this step, and branches otherwise. */
export function taken(path: Path, at: number, step: number): { path: Path; at: number } {
  return { path: path[at] === step ? path : [...path.slice(0, at), step], at: at + 1 };
}
