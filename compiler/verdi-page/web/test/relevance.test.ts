import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Ending } from '../src/api.ts';
import { labels } from '../src/chart/labels.ts';
import { step } from './steps.ts';

const changes = [
  { node: 'A', field: 'rows["a"]', state: { node: 0, index: 0 } },
  { node: 'A', field: 'locked', state: { node: 0, index: 1 } },
  { node: 'B', field: 'rows', state: { node: 1, index: 0 } },
  { node: null, field: 'down', state: { node: null, index: 0 } },
  { node: 'B', field: 'inner', state: null },
].map((change) => ({ ...change, before: '0', after: '1' }));

const shown = (failure: Partial<Ending>, withChanges = false) =>
  labels(step(1, { changes }), [], withChanges, { headline: '', details: [], ...failure })
    .slice(1)
    .map(({ text }) => text);

test('a chart shows the changes of the state that the failing property read', () => {
  assert.deepEqual(shown({ reads: [{ node: 0, index: 0 }] }), ['A.rows["a"]: 0 → 1']);
  assert.deepEqual(shown({ reads: [{ node: null, index: 0 }] }), ['down: 0 → 1']);
  assert.deepEqual(shown({}), []);
  assert.equal(shown({}, true).length, changes.length);
});

test('a chart shows the changes of a node with a blocked thread', () => {
  const waiting = (forever: boolean) => [{ node: 'A', forever, text: '', reasons: [] }];
  const own = ['A.rows["a"]: 0 → 1', 'A.locked: 0 → 1'];
  assert.deepEqual(shown({ waiting: waiting(false) }), own);
  assert.deepEqual(shown({ waiting: waiting(true), loop: 0 }), own);
  assert.deepEqual(shown({ waiting: waiting(false), loop: 0 }), []);
});
