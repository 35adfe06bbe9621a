// What a real program did in a run of `verdic drive`, and which part of that belongs to a step.

import type { View } from '../api.ts';

/** One action of the driver, and what followed on the wire. */
export interface Scene {
  /** The first step of the model in it. A request that was tried early is no step. */
  step: number | null;
  text: string;
  seen: string[];
}

export interface Wire {
  verdict: 'confirmed' | 'differs' | 'undecided';
  reason: string;
  steps: Scene[];
  /** Both sides at the end of a run that differs or is undecided. */
  difference: { model: string; program: string; unmapped: string[] } | null;
  /** What the processes printed. */
  output: string[];
}

/**
 * The scenes of the last step of a view, with the early requests that follow them. A step that happens by
 * itself, such as a `resume`, is part of the scene before it. An answer comes with its call if they share a
 * row of the chart.
 */
export function scenesAt(scenes: Scene[], { steps, uncounted }: Pick<View, 'steps' | 'uncounted'>): Scene[] {
  const last = steps.length - uncounted;
  const first = steps.at(-2)?.is_answered ? last - 1 : last;
  const start = scenes.findLastIndex(({ step }) => step !== null && step <= first);
  const end = scenes.findIndex(({ step }) => step !== null && step > last);
  return start < 0 ? [] : scenes.slice(start, end < 0 ? undefined : end);
}
