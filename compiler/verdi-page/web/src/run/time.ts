// The time of a run, in checks with clocks.

import type { Step } from '../api.ts';
import { formatDuration } from '../saved/duration.ts';

/** The time after the first `count` steps, or `null` if the run has no clocks. */
export function timeAfter(steps: readonly Step[], count: number): number | null {
  if (!steps.some(({ at_ms }) => at_ms !== undefined)) return null;
  return steps.slice(0, count).findLast(({ at_ms }) => at_ms !== undefined)?.at_ms ?? 0;
}

/** A duration as the server writes it: `250ms`, `2d`. */
export function duration(length_ms: number): string {
  return formatDuration(BigInt(Math.round(length_ms * 1000)));
}

/** Says that a duration passes: `1s passes`, `2s pass`. */
export function passing(length_ms: number): string {
  const text: string = duration(length_ms);
  return `${text} ${parseInt(text) === 1 ? 'passes' : 'pass'}`;
}
