import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ImpossibleStep, ask } from '../src/api.ts';

test('an error has the fields that the server sent, whatever its message says', async ({ mock }) => {
  const errorFor = (response: Response) => {
    mock.method(globalThis, 'fetch', async () => response, { times: 1 });
    return ask('walk', { check: 0, under: null, bounds: [], clocks: null, path: [9] }).catch(
      (error: unknown) => error,
    );
  };
  const json = (message: string, possible_steps: number | null) =>
    Response.json({ message, possible_steps }, { status: 400 });
  assert.deepEqual(await errorFor(json('any words', 0)), new ImpossibleStep('any words', 0));
  assert.deepEqual(await errorFor(json('step 1 is not possible', null)), new Error('step 1 is not possible'));
  assert.deepEqual(await errorFor(new Response('refused', { status: 403 })), new Error('refused'));
});
