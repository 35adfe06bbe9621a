// Repeated rounds in a sequence chart. The compiler finds them, as it does for its own reports.

import type { Step } from '../api.ts';
import type { RowStep } from './calls.ts';

/** The number of the first step of the fold that contains a step, or `null` if there is none. */
export function foldAround(steps: readonly Step[], number: number): number | null {
  const contains = ({ step, rounds }: Step, at: number) =>
    rounds && step <= number && number <= (steps[at + rounds.steps - 1]?.step ?? Infinity);
  return steps.find(contains)?.step ?? null;
}

/** Replaces the steps of each fold by one, which has the number and the time of the last. The fold that begins with the step `open` stays. */
export function withRoundsFolded(steps: readonly Step[], open: number | null): RowStep[] {
  const found: RowStep[] = [];
  let next = 0;
  for (const [at, step] of steps.entries()) {
    if (at < next) continue;
    const { rounds } = step;
    const last = rounds && steps[at + rounds.steps - 1];
    if (!last || step.step === open) {
      found.push(step);
      continue;
    }

    next = at + rounds.steps;
    found.push({
      step: last.step,
      rule: '',
      args: [],
      text: rounds.text,
      event: 'folded',
      handlers: [],
      acts: [],
      changes: [],
      ...(last.at_ms !== undefined && { at_ms: last.at_ms }),
      rounds,
      hidden: steps.slice(at, next),
    });
  }
  return found;
}
