import assert from 'node:assert/strict';
import { test } from 'node:test';
import { printable } from '../src/printable.ts';

test('what would change the text around it is escaped, except in what goes back to the server', () => {
  assert.deepEqual(
    printable({ steps: [{ text: 'a\u202eb\x1b\n', args: ['\u202e'], step: 1, file: null }] }),
    {
      steps: [{ text: 'a\\u{202e}b\\u{1b}\n', args: ['\u202e'], step: 1, file: null }],
    },
  );
});
