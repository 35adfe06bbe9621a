import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Node, World } from '../src/api.ts';
import { type Diff, diff } from '../src/world/diff.ts';
import { packetChanges } from '../src/world/packets.tsx';
import { tables } from '../src/world/tables.ts';
import { type Value, closing, parseValue } from '../src/world/value.ts';

const labelled = (label: string | null, text: string) => (label === null ? text : `${label}=${text}`);

const shape = (value: Value): string =>
  value.open === ''
    ? value.text
    : `<${value.open}${value.parts.map(({ label, value }) => labelled(label, shape(value))).join('|')}>`;

function shown(diff: Diff): string {
  if (diff.kind === 'edited')
    return `${diff.value.open}${diff.parts.map(({ label, diff }) => labelled(label, shown(diff))).join(' ')}${closing(diff.value)}`;
  if (diff.kind === 'replaced') return `${diff.old.text}→${diff.value.text}`;
  return { same: '', added: '+', removed: '-' }[diff.kind] + diff.value.text;
}

const changes = (old: string, now: string) => shown(diff(parseValue(old), parseValue(now)));

test('values are parsed as they are printed', () => {
  const cases = {
    '[Client[0], Server]': '<[Client[0]|Server>',
    '[answer Get: Some(1), packet(body: answer Get: 2)]':
      '<[answer Get: Some(1)|<packet(body=answer Get: 2>>',
    'set[]': '<set[>',
    '[line 3, line 12 (n: 1)]': '<[line 3|<line 12 (n=1>>',
    'map[(1, -2): [caller 0], (3, 4): []]': '<map[(1, -2)=<[caller 0>|(3, 4)=<[>>',
    'Data(seq: 1, body: Some(None))': '<Data(seq=1|body=<Some(None>>',
    '("a, b: \\"c\\")", "\\\\", ())': '<("a, b: \\"c\\")"|"\\\\"|<(>>',
  };
  for (const [text, expected] of Object.entries(cases)) assert.equal(shape(parseValue(text)), expected);
});

test('text of an unknown form is kept', () => {
  for (const text of ['', '[1, 2', 'A(1))', '[1 ,2]', 'a: b', '"open'])
    assert.deepEqual(parseValue(text), { text, open: '', parts: [] });
});

test('a change is marked in the smallest part that has it', () => {
  assert.equal(
    changes('map[1: 10, 2: 21, 3: 30]', 'map[1: 10, 2: 22, 9: 0]'),
    'map[1=10 2=21→22 3=-30 9=+0]',
  );
  assert.equal(changes('set[1, 2, 4]', 'set[2, 3, 4]'), 'set[-1 2 +3 4]');
  assert.equal(changes('[E(term: 1, ok: false)]', '[E(term: 1, ok: true)]'), '[E(term=1 ok=false→true)]');
  assert.equal(changes('None', 'Some(1)'), 'None→Some(1)');
  assert.equal(changes('A(1)', 'B(1)'), 'A(1)→B(1)');
});

test('elements that only move in a list are not marked', () => {
  assert.equal(changes('[1, 2, 3]', '[2, 3]'), '[-1 2 3]');
  assert.equal(changes('[1, 1]', '[1, 1, 1]'), '[1 1 +1]');
  assert.equal(changes('[1, 2, 3, 4]', '[1, 5, 4]'), '[1 -2 -3 +5 4]');
});

test('nodes of one kind share a table', () => {
  const node = (name: string, value: string | null, timers: string[] = []): Node => ({
    name,
    timers,
    fields: value === null ? [] : [{ name: 'n', value, durability: 'durable', first: value === '0' }],
  });
  const world = (...nodes: Node[]): World => ({ nodes, network: [], packets: [] });
  const before = world(
    node('Relay', null),
    node('Server', '0'),
    node('Client[0]', '0'),
    node('Client[1]', '0'),
  );
  const now = world(
    node('Relay', null),
    node('Server', '0'),
    node('Client[0]', '0'),
    node('Client[1]', '1', ['retry']),
  );
  const found = tables({ now, before, last: now }, now.nodes);
  assert.deepEqual(
    found.map(({ columns, rows }) => [
      columns,
      ...rows.map(({ name, initial, cells }) => [name, initial, ...cells.map(shown)]),
    ]),
    [
      [['Server'], ['n', true, '0']],
      [
        ['Client[0]', 'Client[1]'],
        ['n', false, '0', '0→1'],
        ['timers', false, 'set[]', 'set[+retry]'],
      ],
    ],
  );
});

test('packets that look the same are counted together, and those that are gone stay listed', () => {
  const packets = (...bodies: string[]) => bodies.map((body) => ({ src: 'A', dst: 'B', body, copies: 1 }));
  const found = packetChanges(packets('Put', 'Get'), packets('Get', 'Get'));
  assert.deepEqual(
    found.map(({ body, before, copies }) => `${body} ${before} ${copies}`),
    ['Get 1 2', 'Put 1 0'],
  );
});
