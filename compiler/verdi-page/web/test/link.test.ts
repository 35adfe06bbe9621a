import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatLink, parseLink } from '../src/playground/link.ts';

const LARGEST = 'é'.repeat(128 * 1024);

const isRefused = (hash: string) => 'error' in (parseLink(hash) ?? {});

test('a link opens the text that it was made from', () => {
  for (const source of ['', '???>>>~~~', '// 🙂 &=#%+\n', LARGEST]) {
    assert.deepEqual(parseLink(formatLink(source) ?? ''), { source });
    assert.deepEqual(parseLink(`#source=${Buffer.from(source).toString('base64url')}`), { source });
  }
});

test('a link is refused wherever it is cut', () => {
  const link = formatLink('system Counter {}') ?? '';
  for (let end = '#bytes'.length; end < link.length; end++) assert.ok(isRefused(link.slice(0, end)));
});

test('a link must be UTF-8 in base64url, of a limited size', () => {
  assert.equal(formatLink(`${LARGEST}a`), null);
  for (const encoded of ['%%%', '_w', Buffer.from(`${LARGEST}a`).toString('base64url')])
    assert.ok(isRefused(`#source=${encoded}`));
});

test('an address of the debugger is not a link to a model', () => {
  assert.equal(parseLink('#check=0&tab=source'), null);
});
