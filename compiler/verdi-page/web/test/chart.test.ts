import assert from 'node:assert/strict';
import { test } from 'node:test';
import { flights } from '../src/chart/flights.ts';
import { labels, wrap } from '../src/chart/labels.ts';
import { layout, numbersOf } from '../src/chart/layout.ts';
import { CHARACTER_PX } from '../src/width.ts';
import { packet, step, threadChange } from './steps.ts';

const [first, second, copy] = [packet(0, 'A', 'B', 1), packet(1, 'A', 'C', 1), packet(2, 'A', 'B', 2)];

const RUN = [
  step(1, {
    event: 'input',
    node: 'A',
    text: 'input Go at A',
    acts: [first, second].map((packet) => ({ act: 'send', packet })),
  }),
  step(2, { rule: 'duplicate', text: 'duplicate Hello  A → B', acts: [{ act: 'add', packet: copy }] }),
  step(3, {
    event: 'deliver',
    node: 'B',
    packet: first,
    text: 'deliver Hello  A → B',
    acts: [{ act: 'output', node: 'B', body: 'Done', caller: 1 }],
  }),
  step(4, { rule: 'drop', text: 'drop Hello  A → B', acts: [{ act: 'lose', packet: copy }] }),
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
  const { rows, arrows, lanes } = layout(['A', 'B', 'C'], RUN, 600);
  assert.deepEqual([arrows[0]?.from, arrows[0]?.to], [rows[1]?.point, rows[3]?.point]);
  assert.deepEqual([arrows[1]?.from, arrows[1]?.to], [rows[2]?.point, rows[4]?.point]);
  assert.deepEqual([rows[1]?.point.x, rows[3]?.point.x], lanes.slice(0, 2));
});

test('labels name the event, the outputs, and the packets that never arrive', () => {
  const texts = RUN.map((step) =>
    labels(step, step.step === 1 ? [second] : [], false).map(({ text }) => text),
  );
  assert.deepEqual(texts, [
    ['input Go at A', 'still in flight: Hello to C'],
    ['duplicate Hello  A → B'],
    ['Hello  A → B', 'output Done to caller 1'],
    ['drop Hello  A → B'],
  ]);
});

const [request, answer, next] = [packet(0, 'A', 'B', 0), packet(1, 'B', 'A', 1), packet(2, 'B', 'C', 1)];
const CALL = [
  step(1, {
    event: 'deliver',
    node: 'B',
    packet: request,
    is_answered: true,
    text: 'deliver Take  A → B choosing 3',
    choosing: ' choosing 3',
    acts: [answer, next].map((packet) => ({ act: 'send', packet })),
    changes: [{ node: 'B', field: '_open[t1]', before: '(absent)', after: 'Open', is_held: true }],
  }),
  step(2, {
    event: 'deliver',
    node: 'A',
    packet: answer,
    is_answer: true,
    text: 'A line 9: B.Take → t1',
    threads: [
      threadChange('index(3)', { text: 'A spawns index(3)', is_spawn: true }),
      threadChange('start', { text: 'start ends', is_end: true }),
    ],
  }),
];

test('a request and its answer are one row, with two level arrows', () => {
  const { rows, arrows } = layout(['A', 'B', 'C'], CALL, 900);
  assert.deepEqual(
    rows.map(({ step }) => step && numbersOf(step)),
    [null, '1-2'],
  );
  assert.deepEqual(
    rows[1]?.lines.map(({ text }) => text),
    [
      'A line 9: B.Take → t1 choosing 3',
      'B._open[t1]: (absent) → Open',
      'A spawns index(3)',
      'still in flight: Hello to C',
    ],
  );
  assert.deepEqual(
    arrows.map(({ from, to }) => from.y === to.y),
    [true, true, false],
  );
});

test('a call is two rows if a loop begins between them, or the run ends there', () => {
  assert.equal(layout(['A', 'B', 'C'], CALL, 900, { loop: 1 }).rows.length, 3);
  assert.equal(layout(['A', 'B', 'C'], CALL.slice(0, 1), 900).rows[1]?.step?.step, 1);
});

test('labels are right of all lanes and arrows, and are wrapped between words', () => {
  const text = 'Replica[0] line 14: Db.ReadForUpdate(t1, Position(index: 0, term: 0)) → Ok(value: None)';
  for (const room_px of [360, 600, 1200]) {
    const steps = [...RUN, step(5, { event: 'deliver', node: 'C', packet: packet(9, 'C', 'C', 1), text })];
    const { rows, arrows, lanes, labels_left, width } = layout(['A', 'B', 'C'], steps, room_px);
    assert.equal(width, room_px);
    assert.ok([...lanes, ...arrows.flatMap(({ from, to }) => [from.x, to.x])].every((x) => x < labels_left));
    const lines = rows.at(-1)?.lines.map(({ text }) => text) ?? [];
    assert.equal(lines.map((line) => line.trim()).join(' '), text);
    assert.ok(lines.every(({ length }) => labels_left + length * CHARACTER_PX <= width));
  }
});

test('a text is cut only after its last line', () => {
  assert.deepEqual(wrap('Put(key: 1, value: 2)', 20, 2), ['Put(key: 1,', '  value: 2)']);
  assert.deepEqual(wrap('Db.ReadForUpdate(t1)', 18, 2), ['Db.ReadForUpdate(', '  t1)']);
  assert.deepEqual(wrap('x'.repeat(30), 8, 2), ['xxxxxxxx', '  xxxxx…']);
});

test('two packets to one node are no broadcast', () => {
  const sent = labels(
    step(1, { event: 'input', node: 'A', body: 'Go' }),
    [first, packet(1, 'A', 'B', 1)],
    false,
  );
  assert.equal(sent[1]?.text, 'still in flight: Hello to B (2 packets)');
});
