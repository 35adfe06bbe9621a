import assert from 'node:assert/strict';
import { test } from 'node:test';
import { flights } from '../src/chart/flights.ts';
import { labels, wrap } from '../src/chart/labels.ts';
import { NUMBERS_PX, layout } from '../src/chart/layout.ts';
import { CHARACTER_PX } from '../src/width.ts';
import { packet, step } from './steps.ts';

const [first, second, copy] = [packet(0, 'A', 'B', 1), packet(1, 'A', 'C', 1), packet(2, 'A', 'B', 2)];

const RUN = [
  step(1, {
    event: 'input',
    node: 'A',
    body: 'Go',
    acts: [first, second].map((packet) => ({ act: 'send', packet })),
  }),
  step(2, { rule: 'duplicate', acts: [{ act: 'add', packet: copy }] }),
  step(3, {
    event: 'deliver',
    node: 'B',
    packet: first,
    acts: [{ act: 'output', node: 'B', body: 'Done', caller: 1 }],
  }),
  step(4, { rule: 'drop', acts: [{ act: 'lose', packet: copy }] }),
];

const ways = (steps: typeof RUN) => flights(steps).map(({ fate, sent, ended }) => `${fate} ${sent} ${ended}`);

test('a packet is followed from the step that sent it to the step that removed it', () => {
  assert.deepEqual(ways(RUN), ['delivered 1 3', 'lost 2 4', 'pending 1 1']);
  assert.deepEqual(ways([step(1, { event: 'deliver', packet: packet(0, 'A', 'B', 0) })]), ['delivered 0 1']);
  assert.deepEqual(ways([step(7, { event: 'deliver', packet: packet(0, 'A', 'B', 7) })]), ['delivered 1 1']);
});

test('a packet of a set is sent once, and can arrive several times', () => {
  const send = (number: number) => step(number, { event: 'input', acts: [{ act: 'send', packet: first }] });
  const deliver = (number: number) => step(number, { event: 'deliver', packet: first });
  assert.deepEqual(ways([send(1), send(2), deliver(3), deliver(4)]), ['delivered 1 3', 'delivered 1 4']);
});

test('an arrow joins the events of two steps', () => {
  const { rows, arrows, lanes } = layout(['A', 'B', 'C'], RUN, 600, false);
  assert.deepEqual([arrows[0]?.from, arrows[0]?.to], [rows[1]?.point, rows[3]?.point]);
  assert.deepEqual([arrows[1]?.from, arrows[1]?.to], [rows[2]?.point, rows[4]?.point]);
  assert.deepEqual([rows[1]?.point.x, rows[3]?.point.x], lanes.slice(0, 2));
});

test('labels name the event, the outputs, and the packets that never arrive', () => {
  const texts = RUN.map((step) =>
    labels(step, step.step === 1 ? [second] : [], false).map(({ text }) => text),
  );
  assert.deepEqual(texts, [
    ['input Go', 'send Hello to C'],
    ['duplicate Hello'],
    ['Hello', 'output Done to caller 1'],
    ['drop Hello'],
  ]);
});

test('an answer is named by its call, without the arguments if they do not fit', () => {
  const call = 'A line 9: B.Put("a long key that takes room", 1) → Some(2)';
  const answer = step(1, {
    event: 'deliver',
    node: 'A',
    packet: packet(0, 'B', 'A', 0),
    call,
    choosing: ' choosing 3',
  });
  const lines = (room_px: number) =>
    layout(['A', 'B'], [answer], room_px, false).rows[1]?.lines.map(({ text }) => text);
  assert.deepEqual(lines(1200), [call.slice(2), 'choosing 3']);
  assert.deepEqual(lines(500), ['line 9: B.Put(…) → Some(2)', 'choosing 3']);
});

test('a long label is wrapped within the chart, and not cut', () => {
  const body = 'RequestVote(term: 1, last: Position(index: 0, term: 0), pre: false)';
  for (const room_px of [360, 600, 1200]) {
    for (const node of ['A', 'B', 'C']) {
      const { rows, width } = layout(
        ['A', 'B', 'C'],
        [step(1, { event: 'deliver', node, packet: packet(0, 'A', node, 0, body) })],
        room_px,
        false,
      );
      const { lines, point, side } = rows[1] ?? assert.fail();
      assert.equal(width, room_px);
      assert.equal(lines.map(({ text }) => text.trim()).join(' '), body);
      for (const { text } of lines)
        assert.ok(text.length * CHARACTER_PX <= (side === 'left' ? point.x - NUMBERS_PX : width - point.x));
    }
  }
});

test('a text is cut only after its last line', () => {
  assert.deepEqual(wrap('Put(key: 1, value: 2)', 20, 2), ['Put(key: 1,', '  value: 2)']);
  assert.deepEqual(wrap('x'.repeat(30), 8, 2), ['xxxxxxxx', '  xxxxx…']);
});

test('two packets to one node are no broadcast', () => {
  const sent = labels(
    step(1, { event: 'input', node: 'A', body: 'Go' }),
    [first, packet(1, 'A', 'B', 1)],
    false,
  );
  assert.equal(sent[1]?.text, 'send Hello to B (2 packets)');
});
