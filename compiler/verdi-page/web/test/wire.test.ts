import assert from 'node:assert/strict';
import { test } from 'node:test';
import { scenesAt } from '../src/wire/scenes.ts';
import { step } from './steps.ts';

/** For each position of the cursor in a run with the `steps`, the numbers of the scenes that it shows. */
function shown(numbers: (number | null)[], steps: number[], answered: number[] = []) {
  const scenes = numbers.map((step) => ({ step, text: '', seen: [] }));
  const run = steps.map((number) => step(number, { is_answered: answered.includes(number) }));
  const uncounted = steps[0] === 0 ? 1 : 0;
  return Array.from({ length: run.length + 1 }, (_, at) =>
    scenesAt(scenes, { steps: run.slice(0, at), uncounted }).map(({ step }) => step),
  );
}

test('a step without a scene belongs to the scene before it', () => {
  assert.deepEqual(shown([0, 2, 3], [1, 2, 3, 4, 5]), [[0], [0], [2], [3], [3], [3]]);
});

test('early requests follow the step before them, also at the end of the run', () => {
  assert.deepEqual(shown([0, 1, null, null, 2, null], [1, 2]), [[0], [1, null, null], [2, null]]);
});

test('an answer comes with the call that shares its row', () => {
  assert.deepEqual(shown([0, 1, 2, 3, 4], [1, 2, 3, 4], [2]), [[0], [1], [2], [2, 3], [4]]);
  assert.deepEqual(shown([0, 1], [1, 2], [1]), [[0], [1], [1]]);
});

test('there is no scene before the start, or in a run that was not forced', () => {
  assert.deepEqual(shown([0, 1], [0, 1]), [[], [0], [1]]);
  assert.deepEqual(shown([], [1]), [[], []]);
});
