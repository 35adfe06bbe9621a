import assert from 'node:assert/strict';
import { test } from 'node:test';
import { handlerLines } from '../src/source/handler.ts';
import { tokens } from '../src/source/tokens.ts';
import { step } from './steps.ts';

const coloured = (line: string) => tokens(line).flatMap(({ kind, text }) => (kind === 'plain' ? [] : [`${kind} ${text}`]));

test('tokens cover a line, and get their colours', () => {
  const line = 'if n / 2 > 1 { send Said("a // \\"b") to c } // it is "odd';
  assert.equal(tokens(line).map(({ text }) => text).join(''), line);
  assert.deepEqual(coloured(line), [
    'keyword if',
    'literal 2',
    'literal 1',
    'keyword send',
    'type Said',
    'string "a // \\"b"',
    'keyword to',
    'comment // it is "odd',
  ]);
});

test('a soft keyword that is used as a name has no colour', () => {
  assert.deepEqual(coloured('state from: int = p.to'), ['keyword state']);
  assert.deepEqual(coloured('state := max(from, to)'), []);
});

test('a handler is found in the file that has it at that line', () => {
  const files = [
    { name: 'a', text: '\n// on message Lock\n' },
    { name: 'b', text: 'node A {\r\n  on message Lock {\r\n    if x { say("}") } // }\r\n  }\r\n}' },
  ];
  const ran = (line: number, handler: string) => handlerLines(files, step(1, { line, handlers: [{ node: 'A', handler }] }));
  assert.deepEqual(ran(2, 'on message Lock'), { file: 'b', first: 2, last: 4 });
  assert.equal(ran(2, 'on message Data'), null);
  assert.equal(ran(99, 'on message Lock'), null);
  assert.equal(handlerLines(files, step(1, { line: null })), null);
});
