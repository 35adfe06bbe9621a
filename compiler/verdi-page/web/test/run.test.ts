import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Address, TABS, format, parse } from '../src/address.ts';
import type { Ending, Property, View } from '../src/api.ts';
import { size } from '../src/jobs/numbers.ts';
import { marksOf } from '../src/properties/expressions.tsx';
import { stretches, truthMark } from '../src/properties/history.tsx';
import { distance } from '../src/reveal.ts';
import { moved, taken } from '../src/run/cursor.ts';
import { continuation, headline } from '../src/run/ending.ts';

const OWN = { under: null, bounds: [], clocks: null };

test('an address names a check, a run, a cursor and a view', () => {
  const places: Omit<Address, 'check' | 'tab'>[] = [
    { ...OWN, path: null, at: null },
    { ...OWN, path: [], at: null },
    { ...OWN, path: [3, 0, 12], at: null },
    { under: 'busy', bounds: ['drop=1', 'input=2/node'], clocks: 'tick=1s,skew=2s', path: [3, 0, 12], at: 0 },
  ];
  for (const tab of TABS) {
    for (const place of places) {
      for (const check of [null, 0, 2])
        assert.deepEqual(parse(format({ check, ...place, tab })), { check, ...place, tab });
    }
  }
});

test('malformed parts of an address are ignored', () => {
  for (const hash of ['', '#', '#check=x&at=1', '#check=-1&tab=nowhere', '#%', '#under=busy&bound=drop=1']) {
    assert.deepEqual(parse(hash), { check: null, ...OWN, path: null, at: null, tab: 'explore' }, hash);
  }
  assert.deepEqual(parse('#steps=1.y').path, []);
  assert.equal(parse('#steps=1.2&at=7').at, null);
});

test('the cursor stays within the run, and follows a loop', () => {
  assert.deepEqual(
    [moved('previous', 0, 5, null), moved('previous', 3, 5, null), moved('first', 3, 5, null)],
    [0, 2, 0],
  );
  assert.deepEqual(
    [moved('next', 3, 5, null), moved('next', 5, 5, null), moved('last', 3, 5, null)],
    [4, 5, 5],
  );
  assert.deepEqual(
    [moved('next', 4, 5, 2), moved('next', 5, 5, 2), moved('next', 5, 5, 0), moved('next', 5, 5, 5)],
    [5, 3, 1, 5],
  );
});

test('only a step that the run does not take starts a branch', () => {
  assert.deepEqual(taken([4, 5, 6], 1, 5), { path: [4, 5, 6], at: 2 });
  assert.deepEqual(taken([4, 5, 6], 1, 0), { path: [4, 0], at: 2 });
  assert.deepEqual(taken([4], 1, 0), { path: [4, 0], at: 2 });
});

test('the headline of a run is its loop, unless it has only come to rest where a property is false', () => {
  const ending = (loop: number): Ending => ({
    headline: 'granted fails',
    details: [],
    loop,
    fair: [],
    parts: [],
  });
  const failing: Property = {
    name: 'safe',
    reach: false,
    source: null,
    truth: [],
    why: { headline: 'safe fails', details: [] },
  };
  const of = (endings: Ending[], properties: Property[]) =>
    headline({ path: [0, 0], endings, properties } as View);
  assert.deepEqual(
    [of([], []), of([ending(1)], [failing]), of([ending(2)], [failing]), of([ending(2)], [])],
    [null, 'granted fails', 'safe fails', 'granted fails'],
  );
  assert.deepEqual(
    [4, 8, 9].map((loop) => continuation(loop, 9)),
    ['steps 5 to 9 repeat forever', 'step 9 repeats forever', 'nothing more happens'],
  );
});

test('worlds of a long run share squares', () => {
  assert.equal(stretches([true, true, false].map(truthMark)).length, 3);
  const long = stretches([...Array(99).fill(true), false, null].map(truthMark));
  assert.deepEqual(
    long.map(({ word, first, last }) => `${word} ${first} ${last}`),
    ['true 0 98', 'false 99 99', 'unknown 100 100'],
  );
});

test('an expression is marked where it is true, changes or faults', () => {
  const looks = (values: string[]) =>
    marksOf(
      values.map((value) => ({ text: '', parts: [], ...(value === '' ? { fault: 'overflow' } : { value }) })),
    ).map(({ look }) => look);
  assert.deepEqual(looks(['1', '1', '2', '']), ['same', 'same', 'changes', 'bad']);
  assert.deepEqual(looks(['false', 'true']), ['open', 'good']);
});

test('a panel scrolls no further than needed', () => {
  assert.deepEqual(
    [
      distance(20, 30, 0, 100),
      distance(-20, -10, 0, 100),
      distance(110, 130, 0, 100),
      distance(50, 400, 0, 100),
    ],
    [0, -20, 30, 50],
  );
});

test('sizes have units', () => {
  assert.deepEqual([0, 1023, 1536, 10 * 2 ** 30].map(size), ['0 B', '1023 B', '1.5 KiB', '10 GiB']);
});

test('the squares of a long run follow the cursor', () => {
  const marks = Array.from({ length: 200 }, (_, at) => truthMark(at % 2 === 0));
  assert.deepEqual(
    [0, 100, 199].map((cursor) => stretches(marks, cursor)[0]?.first),
    [0, 70, 140],
  );
});
