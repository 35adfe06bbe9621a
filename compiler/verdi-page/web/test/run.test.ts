import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Address, TABS, format, parse } from '../src/address.ts';
import type { Job, View } from '../src/api.ts';
import { size } from '../src/jobs/numbers.ts';
import { stretches } from '../src/properties.tsx';
import { distance } from '../src/reveal.ts';
import { moved, taken } from '../src/run/cursor.ts';
import { continuation, reportedEnding } from '../src/run/ending.ts';
import { step } from './steps.ts';

test('an address names a check, a run, a cursor and a view', () => {
  const places: Pick<Address, 'path' | 'at'>[] = [
    { path: null, at: null },
    { path: [], at: null },
    { path: [3, 0, 12], at: null },
    { path: [3, 0, 12], at: 0 },
  ];
  for (const tab of TABS) {
    for (const place of places) {
      for (const check of [null, 0, 2]) assert.deepEqual(parse(format({ check, ...place, tab })), { check, ...place, tab });
    }
  }
});

test('malformed parts of an address are ignored', () => {
  for (const hash of ['', '#', '#check=x&at=1', '#check=-1&tab=nowhere', '#%']) {
    assert.deepEqual(parse(hash), { check: null, path: null, at: null, tab: 'explore' }, hash);
  }
  assert.deepEqual(parse('#steps=1.y').path, []);
  assert.equal(parse('#steps=1.2&at=7').at, null);
});

test('the cursor stays within the run, and follows a loop', () => {
  assert.deepEqual([moved('previous', 0, 5, null), moved('previous', 3, 5, null), moved('first', 3, 5, null)], [0, 2, 0]);
  assert.deepEqual([moved('next', 3, 5, null), moved('next', 5, 5, null), moved('last', 3, 5, null)], [4, 5, 5]);
  assert.deepEqual([moved('next', 4, 5, 2), moved('next', 5, 5, 2), moved('next', 5, 5, 0), moved('next', 5, 5, 5)], [5, 3, 1, 5]);
});

test('only a step that the run does not take starts a branch', () => {
  assert.deepEqual(taken([4, 5, 6], 1, 5), { path: [4, 5, 6], at: 2 });
  assert.deepEqual(taken([4, 5, 6], 1, 0), { path: [4, 0], at: 2 });
  assert.deepEqual(taken([4], 1, 0), { path: [4, 0], at: 2 });
});

test('a loop is shown only for the run, the check and the program that it was found for', () => {
  const steps = [step(1, { args: [1] }), step(2, { args: [2] })];
  const ending = { headline: 'granted fails', details: [] };
  const checks = [{ verdict: 'violated', trace: steps, loop: 1, ending }];
  const job: Job = { kind: 'check', check: 0, version: 1, running: false, result: { found: { checks }, notes: [] } };
  const frame = (run: Partial<View>) => ({ check: 0, title: '', version: 1, at: 0, run: run as View, now: run as View, before: null });
  assert.deepEqual(reportedEnding(frame({ steps }), job), { ...ending, loop: 1 });
  assert.equal(reportedEnding(frame({ steps: steps.toReversed() }), job), null);
  assert.equal(reportedEnding(frame({ steps }), { ...job, check: 1 }), null);
  assert.equal(reportedEnding(frame({ steps }), { ...job, version: 2 }), null);
  assert.deepEqual(
    [4, 8, 9].map((loop) => continuation(loop, 9)),
    ['steps 5 to 9 repeat forever', 'step 9 repeats forever', 'nothing more happens'],
  );
});

test('worlds of a long run share squares', () => {
  assert.deepEqual(stretches([true, true, false]).length, 3);
  const long = [...Array(99).fill(true), false, null];
  assert.deepEqual(stretches(long), [
    { value: true, first: 0, last: 98 },
    { value: false, first: 99, last: 99 },
    { value: null, first: 100, last: 100 },
  ]);
});

test('a panel scrolls no further than needed', () => {
  assert.deepEqual([distance(20, 30, 0, 100), distance(-20, -10, 0, 100), distance(110, 130, 0, 100), distance(50, 400, 0, 100)], [0, -20, 30, 50]);
});

test('sizes have units', () => {
  assert.deepEqual([0, 1023, 1536, 10 * 2 ** 30].map(size), ['0 B', '1023 B', '1.5 KiB', '10 GiB']);
});
