// The time of a run, in checks with clocks.

import type { Step } from '../api.ts';

/** The time after the first `count` steps, or `null` if the run has no clocks. */
export function timeAfter(steps: readonly Step[], count: number): number | null {
  if (!steps.some(({ at_ms }) => at_ms !== undefined)) return null;
  return steps.slice(0, count).findLast(({ at_ms }) => at_ms !== undefined)?.at_ms ?? 0;
}

/** A duration in the units of the language: `250ms`, `1.5s`. */
export function duration(length_ms: number): string {
  const [amount, unit] = length_ms === 0 || length_ms >= 1000 ? [length_ms / 1000, 's'] : [length_ms, 'ms'];
  return `${Number(amount.toFixed(6))}${unit}`;
}
