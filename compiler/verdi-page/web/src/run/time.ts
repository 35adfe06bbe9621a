// The time of a run, in checks with clocks.

import type { Step } from '../api.ts';

/** The time after the first `count` steps, or `null` if the run has no clocks. */
export function timeAfter(steps: readonly Step[], count: number): number | null {
  if (!steps.some(({ at_ms }) => at_ms !== undefined)) return null;
  return steps.slice(0, count).findLast(({ at_ms }) => at_ms !== undefined)?.at_ms ?? 0;
}

/** The amount of a duration in the unit in which it is shown, and that unit. */
function inUnit(length_ms: number): [number, string] {
  const [amount, unit] = length_ms === 0 || length_ms >= 1000 ? [length_ms / 1000, 's'] : [length_ms, 'ms'];
  return [Number(amount.toFixed(6)), unit];
}

/** A duration in the units of the language: `250ms`, `1.5s`. */
export function duration(length_ms: number): string {
  return inUnit(length_ms).join('');
}

/** Says that a duration passes: `1s passes`, `2s pass`. */
export function passing(length_ms: number): string {
  const [amount, unit] = inUnit(length_ms);
  return `${amount}${unit} ${amount === 1 ? 'passes' : 'pass'}`;
}
