// Time in a sequence chart: ticks are folded, and the gaps between rows are proportional to the time that passes.

import type { Step } from '../api.ts';
import { passing } from '../run/time.ts';
import type { RowStep } from './calls.ts';

/** The gap for the shortest time that passes in a run, unless that would make the longest one too large. */
const GAP_MIN_PX = 16;
const GAP_MAX_PX = 160;

const isTick = (step: Step | undefined): boolean => step?.rule === 'tick' && step.at_ms !== undefined;

/** Replaces consecutive ticks by one step, which has the number and the time of the last of them. A loop begins after the step `loop`. */
export function withoutTicks(steps: readonly Step[], loop: number | null): Step[] {
  const found: Step[] = [];
  let [since_ms, first] = [0, 0];
  steps.forEach((step, at) => {
    if (isTick(step) && isTick(steps[at + 1]) && step.step !== loop) return;
    if (isTick(step)) {
      const ticks = steps.slice(first, at + 1);
      const text = passing((step.at_ms ?? since_ms) - since_ms);
      found.push({
        ...step,
        event: 'folded',
        text,
        acts: ticks.flatMap(({ acts }) => acts),
        changes: ticks.flatMap(({ changes }) => changes),
      });
    } else found.push(step);
    [since_ms, first] = [step.at_ms ?? since_ms, at + 1];
  });
  return found;
}

/** For each step, the room that stands for the time that passes in it. Folded rounds get none. */
export function gaps(steps: readonly RowStep[]): number[] {
  let now_ms = 0;
  const passed_ms = steps.map(({ at_ms = now_ms, hidden }) => {
    const before_ms = now_ms;
    now_ms = at_ms;
    return hidden ? 0 : Math.max(0, at_ms - before_ms);
  });
  const positive = passed_ms.filter((length_ms) => length_ms > 0);
  const px_per_ms = Math.min(GAP_MIN_PX / Math.min(...positive), GAP_MAX_PX / Math.max(...positive));
  return passed_ms.map((length_ms) => (length_ms > 0 ? Math.max(1, Math.round(length_ms * px_per_ms)) : 0));
}
