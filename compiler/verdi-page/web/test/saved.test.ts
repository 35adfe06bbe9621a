import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Node, World } from '../src/api.ts';
import { evaluateAlong } from '../src/saved/evaluate.ts';

const node = (name: string, fields: Record<string, string>): Node => ({
  name,
  timers: [],
  fields: Object.entries(fields).map(([name, value]) => ({
    name,
    value,
    durability: 'volatile',
    first: false,
  })),
});

const WORLD: World = {
  nodes: [
    node('Db', {
      rows: 'map["a": 1, "b": 2]',
      log: '[Entry(term: 1, by: Peer[1])]',
      until: '1500ms',
      'inner.until': '7',
      now: '1min',
    }),
    node('Peer[0]', { role: 'Leader', 'inner.n': '2', vote: 'Some(Peer[0])' }),
    node('Peer[1]', { role: 'Follower', 'inner.n': '3', vote: 'None' }),
  ],
  network: [{ name: 'down', value: 'set[Peer[1]]' }],
  packets: [],
};

function result(text: string): string | undefined {
  const evaluation = evaluateAlong(text, [WORLD], {
    files: [{ name: 'a', text: 'type Role = Leader | Candidate | Follower // No Observer.' }],
    imported: [],
  });
  return 'error' in evaluation ? 'refused' : (evaluation.worlds[0]?.value ?? 'fault');
}

function assertResults(cases: Record<string, string>) {
  assert.deepEqual(Object.fromEntries(Object.keys(cases).map((text) => [text, result(text)])), cases);
}

test('a saved page reads fields and elements', () =>
  assertResults({
    'Db.rows["b"]': '2',
    'Db.log[0].by.n': '3',
    'Db.log[0] == Entry(1, Peer[1])': 'true',
    'Peer[0].vote == Some(Peer[0]) && Peer[1].vote == None': 'true',
    '"a" in Db.rows && Peer[0] not in down': 'true',
    'Db.rows.len() + Node.len()': '5',
    'Db.log[1]': 'fault',
    'Db.rows["c"]': 'fault',
  }));

test('operators have the precedence of the language, and stop early', () =>
  assertResults({
    '1 + 2 * 3 - -4 - 1': '10',
    'false ==> false ==> false': 'true',
    'true || false && false': 'true',
    '!Db.log.is_empty() || Db.log[9].term == 1': 'true',
    '9223372036854775807 + 1': 'fault',
  }));

test('quantifiers and sums range over nodes and collections', () =>
  assertResults({
    'forall a in Peer, b in Peer if a != b: a.role != b.role': 'true',
    'exists p in Peer: p.role == Candidate': 'false',
    'count(p in Peer if p.n > 2) + sum(p.n for p in Peer)': '6',
    '[p.role for p in Peer if p in down]': '[Follower]',
  }));

test('what needs the compiler, or is wrong, is refused', () => {
  const texts = [
    '',
    '1 +',
    '1 < 2 < 3',
    '1 == true',
    'Peer[0].role == Leadr',
    'Peer[0].rol',
    'quorum',
    'f(1)',
    '7 / 2',
    '"a" < "b"',
    'Db.log ++ []',
    '[1] + [2]',
    'Peer[0].vote is Some(_)',
  ];
  assertResults(Object.fromEntries(texts.map((text) => [text, 'refused'])));
});

test('a comparison that lacks `Some` or a field is refused, and not just false', () => {
  const texts = [
    'Peer[0].vote == Peer[0]',
    'Peer[0].vote != Some',
    'Db.log[0] == Entry',
    'Db.log[0] == Entry(1)',
    'Entry(a: 1, b: 2) == Entry(b: 2, a: 1)',
    'Peer[0].role == Observer',
  ];
  assertResults(Object.fromEntries(texts.map((text) => [text, 'refused'])));
});

test('values can be written as the world shows them', () =>
  assertResults({
    'Db.log == [Entry(term: 1, by: Peer[1])]': 'true',
    'Peer[0].role == Leader()': 'true',
    '(Db.index, Peer[1].index, 1_000, (007))': '(0, 1, 1000, 7)',
    '9223372036854775808': 'refused',
  }));

test('times are compared, added and subtracted', () =>
  assertResults({
    'Db.until < Db.now': 'true',
    'Db.until - Db.now': '-58500ms',
    '[Db.until + 500ms, Db.now - Db.now, -120s]': '[2s, 0s, -2min]',
    '60s == 1min': 'true',
    'Db.now > 1': 'refused',
    '1x': 'refused',
  }));
