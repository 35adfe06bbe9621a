// The lanes of a sequence chart. Each node has one. If threads of a node overlap in time, each of them has a lane beside the node's.

import type { Step } from '../api.ts';
import type { RowStep } from './calls.ts';

export interface Lane {
  node: string;
  /** `null` for the node's own lane. */
  thread: string | null;
}

/** The rows in which a thread exists. Row 0 is the start of the run, and row `n` shows `steps[n - 1]`. */
export interface Lifetime {
  node: string;
  thread: string;
  first: number;
  /** `Infinity` if the thread outlives the run. */
  last: number;
}

/** The thread of a node that a step continues or begins. A handler that never waits is not a thread. */
export function threadAt(node: string, step: Step | null | undefined): string | null {
  if (step?.node !== node) return null;
  const begun = step.threads?.find((it) => it.node === node && !it.is_spawn && !it.is_end);
  return step.thread ?? begun?.thread ?? null;
}

/** The lifetimes of the user's threads, the oldest first. A name can be used again after its thread has ended. */
export function lifetimes(steps: readonly RowStep[]): Lifetime[] {
  const found: Lifetime[] = [];
  for (const [at, step] of steps.entries()) {
    const changes = (step.hidden ?? [step]).flatMap(({ threads }) => threads ?? []);
    for (const { node, thread, is_end, in_service } of changes) {
      if (in_service) continue;
      let life = found.find((it) => it.node === node && it.thread === thread && it.last === Infinity);
      if (!life) {
        const isFromStart = is_end || (step.node === node && step.thread === thread);
        life = { node, thread, first: isFromStart ? 0 : at + 1, last: Infinity };
        found.push(life);
      }
      if (is_end) life.last = at + 1;
      if (step.hidden && life.first === life.last) found.splice(found.lastIndexOf(life), 1);
    }
  }
  return found.sort((a, b) => a.first - b.first);
}

/** The lanes from left to right. The threads of a node share its lane if the chart would otherwise have more than `lanes_max`. */
export function lanesOf(nodes: readonly string[], lives: readonly Lifetime[], lanes_max: number): Lane[] {
  const lanes: Lane[] = [];
  let spare = lanes_max - nodes.length;
  for (const node of nodes) {
    lanes.push({ node, thread: null });

    const own = lives.filter((life) => life.node === node);
    const overlap = own.some(({ last }, at) => (own[at + 1]?.first ?? Infinity) < last);
    const threads = new Set(own.map(({ thread }) => thread));
    if (!overlap || threads.size > spare) continue;
    for (const thread of threads) lanes.push({ node, thread });
    spare -= threads.size;
  }
  return lanes;
}

/** The position of a thread's lane, or of its node's lane if the thread has none. */
export function laneIndex(lanes: readonly Lane[], node: string, thread: string | null): number {
  return lanes.findLastIndex(
    (lane) => lane.node === node && (lane.thread === null || lane.thread === thread),
  );
}
