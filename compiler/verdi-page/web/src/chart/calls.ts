// Calls in a sequence chart: a request and its answer share a row if nothing comes between them.

import type { Packet, Step } from '../api.ts';

/** What a row shows. For a whole call, it is the step of the answer with all that both steps do. */
export interface RowStep extends Step {
  request?: Packet;
  /** The steps of the rounds that the row folds. */
  hidden?: Step[];
}

function joined(request: Step, answer: Step): RowStep {
  const own = request.acts.filter(
    ({ act, packet }) => act !== 'send' || packet?.copy !== answer.packet?.copy,
  );
  return {
    ...answer,
    ...(request.packet && { request: request.packet }),
    text: `${answer.text.slice(0, answer.text.length - (answer.choosing ?? '').length)}${request.choosing ?? ''}${answer.choosing ?? ''}`,
    acts: [...own, ...answer.acts],
    changes: [...request.changes, ...answer.changes],
    threads: [...(request.threads ?? []), ...(answer.threads ?? [])],
  };
}

/** Replaces the two steps of such calls by one. No row reaches into a loop, which begins after the step `loop`. */
export function withWholeCalls(steps: readonly RowStep[], loop: number | null): RowStep[] {
  const isRequest = (at: number) =>
    steps[at]?.is_answered && steps[at + 1] && !steps[at + 1]?.hidden && steps[at].step !== loop;
  return steps.flatMap((step, at) => {
    const before = steps[at - 1];
    if (isRequest(at)) return [];
    return before && isRequest(at - 1) ? joined(before, step) : step;
  });
}
