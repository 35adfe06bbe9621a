import assert from 'node:assert/strict';
import { test } from 'node:test';
import { lifetimes } from '../src/chart/lanes.ts';
import { layout } from '../src/chart/layout.ts';
import { foldAround, withRoundsFolded } from '../src/chart/rounds.ts';
import { packet, step, threadChange } from './steps.ts';

const ping = (sent_in: number) => packet(sent_in, 'A', 'A', sent_in);

/** Each step receives the packet of the step before it, and ends that step's thread. Steps 2 to 5 are folded. */
const RUN = [1, 2, 3, 4, 5, 6].map((number) =>
  step(number, {
    event: 'deliver',
    node: 'A',
    packet: ping(number - 1),
    acts: [{ act: 'send', packet: ping(number) }],
    threads: [threadChange(`t${number - 1}`, { is_end: true }), threadChange(`t${number}`)],
    ...(number === 2 && { rounds: { steps: 4, text: '4 more rounds', changes: ['A.n: 1 → 5'] } }),
  }),
);

test('a fold is one row that says what has changed', () => {
  const { rows } = layout(['A'], withRoundsFolded(RUN, null), 800);
  assert.deepEqual(
    rows.map(({ step }) => step?.step),
    [undefined, 1, 5, 6],
  );
  assert.deepEqual(
    rows[2]?.lines.map(({ text }) => text),
    ['▸ 4 more rounds', 'A.n: 1 → 5'],
  );
});

test('only packets and threads that enter or leave a fold are drawn', () => {
  const steps = withRoundsFolded(RUN, null);
  assert.deepEqual(
    layout(['A'], steps, 800).arrows.map(({ fate, sent, ended }) => `${fate} ${sent} ${ended}`),
    ['delivered 0 1', 'delivered 1 2', 'delivered 2 3', 'pending 3 3'],
  );
  assert.deepEqual(
    lifetimes(steps).map(({ thread }) => thread),
    ['t0', 't1', 't5', 't6'],
  );
});

test('the fold around the cursor is open', () => {
  assert.deepEqual(
    [1, 2, 5, 6].map((number) => foldAround(RUN, number)),
    [null, 2, 2, null],
  );
  assert.deepEqual(withRoundsFolded(RUN, 2), RUN);
});
