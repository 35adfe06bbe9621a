// How a run ends: in a world in which a property is false, in a runtime error, or in a loop.

import type { Explanation, View } from '../api.ts';

/** For an infinite run: the length of the path before the steps that repeat. */
export const loopOf = (run: View): number | null => run.endings[0]?.loop ?? null;

/** What is wrong at the end of a run. A run that has merely come to rest is less interesting than a property that is false. */
export function explanation(run: View): Explanation | null {
  const [ending, failure] = [run.endings[0], run.properties.find((property) => property.why)?.why];
  return (ending?.loop === run.path.length ? (failure ?? ending) : (ending ?? failure)) ?? null;
}

/** That in one line. */
export const headline = (run: View): string | null => explanation(run)?.headline ?? null;

/** How an infinite run continues after its last step. */
export function continuation(loop: number, length: number): string {
  if (loop === length) return 'nothing more happens';
  return loop + 1 === length
    ? `step ${length} repeats forever`
    : `steps ${loop + 1} to ${length} repeat forever`;
}
