// Which changes of state a sequence chart shows by default.

import type { Change, Ending, Explanation } from '../api.ts';

/**
 * Whether a change helps to explain a failure. This is true of the state that the property read, of what a service holds for its clients,
 * and of the state of a node with a blocked thread, where a lock is an ordinary field.
 */
export function isRelevant({ node, state, is_held }: Change, failure: Explanation | Ending | null): boolean {
  if (is_held) return true;
  if (!failure) return false;
  if (failure.reads?.some((read) => read.node === state?.node && read.index === state.index)) return true;

  // In a loop, a thread that waits at the end may run again in the next round.
  const isDeadlock = !('loop' in failure);
  return (failure.waiting ?? []).some((waiter) => waiter.node === node && (isDeadlock || waiter.forever));
}
