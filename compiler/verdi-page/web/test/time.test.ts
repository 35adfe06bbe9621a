import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Step } from '../src/api.ts';
import { NUMBERS_PX, layout } from '../src/chart/layout.ts';
import { gaps } from '../src/chart/scale.ts';
import { duration, timeAfter } from '../src/run/time.ts';
import { packet, step } from './steps.ts';

const renew = packet(0, 'A', 'B', 1, 'Renew');
const tick = (number: number, at_ms: number): Step => step(number, { rule: 'tick', text: 'tick', at_ms });

const RUN = [
  step(1, {
    event: 'input',
    node: 'A',
    text: 'input Go at A',
    at_ms: 0,
    acts: [{ act: 'send', packet: renew }],
  }),
  tick(2, 1000),
  tick(3, 2000),
  tick(4, 3000),
  step(5, { event: 'deliver', node: 'B', packet: renew, text: 'deliver Renew', at_ms: 3000 }),
  tick(6, 4000),
];

test('consecutive ticks are one row, and the margin has each new time', () => {
  const { rows } = layout(['A', 'B'], RUN, 600);
  assert.deepEqual(
    rows.map(({ step, lines, time_ms }) => [step?.step, lines[0]?.text, time_ms]),
    [
      [undefined, 'start', 0],
      [1, 'input Go at A', null],
      [4, '3s pass', 3000],
      [5, 'Renew', null],
      [6, '1s passes', 4000],
    ],
  );
});

test('ticks before a loop are not folded into it', () => {
  const { rows } = layout(['A', 'B'], RUN, 600, { loop: 2 });
  assert.deepEqual([rows[2]?.lines[0]?.text, rows[3]?.lines[0]?.text], ['1s passes', '2s pass']);
});

test('the chart is to scale, and arrows span the time that passes', () => {
  const { rows, arrows } = layout(['A', 'B'], RUN, 600);
  const [plain = 0, , three = 0, , one = 0] = rows.map(({ height }) => height);
  assert.ok(one > plain);
  assert.equal(three - plain, 3 * (one - plain));
  assert.deepEqual([arrows[0]?.from, arrows[0]?.to], [rows[1]?.point, rows[3]?.point]);
});

test('an event that takes time is drawn after its gap', () => {
  const { rows } = layout(['A'], [step(1, { event: 'timeout', node: 'A', timer: 'lease', at_ms: 500 })], 600);
  const [start, late] = rows.map(({ top, height, point }) => ({
    above: point.y - top,
    below: top + height - point.y,
  }));
  assert.ok(start && late && late.above > start.above && late.below === start.below);
});

test('a long wait does not make the chart long, and a short one is still marked', () => {
  assert.deepEqual(gaps([tick(1, 1), step(2, { at_ms: 1 }), tick(3, 3_600_001)]), [1, 0, 160]);
});

test('without clocks, a rule named tick is a step like any other', () => {
  const steps = [1, 2].map((number) => step(number, { rule: 'tick', text: 'tick' }));
  const { rows, margin_px } = layout(['A'], steps, 600);
  assert.deepEqual(
    [rows.map(({ time_ms }) => time_ms), margin_px, timeAfter(steps, 2)],
    [[null, null, null], NUMBERS_PX, null],
  );
});

test('times have units', () => {
  assert.deepEqual(
    [0, 1, 3, 6].map((count) => timeAfter(RUN, count)),
    [0, 0, 2000, 4000],
  );
  assert.deepEqual([0, 0.5, 250, 1000.25, 1500, 90_000, 172_800_000].map(duration), [
    '0s',
    '500us',
    '250ms',
    '1000250us',
    '1500ms',
    '90s',
    '2d',
  ]);
});
