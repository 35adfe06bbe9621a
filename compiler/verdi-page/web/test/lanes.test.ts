import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Step } from '../src/api.ts';
import { layout } from '../src/chart/layout.ts';
import { packet, step, threadChange } from './steps.ts';

type Event = Partial<Step>;

const begin = (thread: string): Event => ({ event: 'input', node: 'A', threads: [threadChange(thread)] });
const end = (thread: string): Event => ({
  event: 'timeout',
  node: 'A',
  thread,
  threads: [threadChange(thread, { is_end: true })],
});
const chart = (events: Event[], room_px = 900) =>
  layout(
    ['A', 'B'],
    events.map((event, at) => step(at + 1, event)),
    room_px,
  );
const names = (events: Event[], room_px?: number) =>
  chart(events, room_px)
    .owners.map(({ node, thread }) => thread ?? node)
    .join(' ');

test('threads have lanes only if they overlap', () => {
  assert.equal(names([begin('x'), begin('y')]), 'A x y B');
  assert.equal(names([begin('x'), end('x'), begin('y')]), 'A B');
  assert.equal(names([begin('x'), end('x'), end('start')]), 'A start x B');
  assert.equal(names([begin('x'), begin('y'), end('x'), begin('x')]), 'A x y B');
});

test('threads share a lane in a service, and if their lanes do not fit', () => {
  assert.equal(names([{ threads: ['x', 'y'].map((it) => threadChange(it, { in_service: true })) }]), 'A B');
  const many = [...'uvwxyz'].map(begin);
  assert.equal(names(many), 'A u v w x y z B');
  assert.equal(names(many, 360), 'A B');
});

test('an event is on the lane of its thread, and a crash on that of its node', () => {
  const crash: Event = { event: 'crash', node: 'A', threads: [threadChange('y', { is_end: true })] };
  const { rows, lanes, bars, height } = chart([begin('x'), begin('y'), end('x'), crash, begin('x')]);
  assert.deepEqual(
    rows.slice(1).map(({ point }) => lanes.indexOf(point.x)),
    [1, 2, 1, 0, 1],
  );
  assert.deepEqual(
    bars.map(({ bottom }) => bottom),
    [rows[3]?.point.y, rows[4]?.point.y, height],
  );
});

test('arrows begin and end at the events of threads', () => {
  const [request, lost, answer] = [packet(0, 'A', 'B', 1), packet(1, 'A', 'B', 2), packet(2, 'B', 'A', 3)];
  const { rows, arrows } = chart([
    { ...begin('x'), acts: [{ act: 'send', packet: request }] },
    { ...begin('y'), acts: [{ act: 'send', packet: lost }] },
    { event: 'deliver', node: 'B', packet: request, acts: [{ act: 'send', packet: answer }] },
    { acts: [{ act: 'lose', packet: lost }] },
    { ...end('x'), event: 'deliver', packet: answer },
  ]);
  assert.deepEqual(
    arrows.flatMap(({ from, to }) => [from, to]),
    [1, 3, 2, 4, 3, 5].map((row) => rows[row]?.point),
  );
});
