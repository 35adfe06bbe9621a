import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as settle } from 'node:timers/promises';
import { Engine } from '../src/playground/engine/engine.ts';
import type { Reply } from '../src/playground/engine/protocol.ts';
import { Cancelled, WorkerQueue } from '../src/playground/engine/queue.ts';

const REQUEST = { templates: {} };

/** A queue whose workers reply only when the test makes them. */
function mockQueue() {
  const workers: { reply: (reply: Reply) => void; isEnded: boolean }[] = [];
  const queue = new WorkerQueue({
    module: Promise.resolve({}),
    startWorker(reply) {
      const worker = { reply, isEnded: false };
      workers.push(worker);
      return { postMessage() {}, terminate: () => (worker.isEnded = true) };
    },
  });
  return { queue, workers };
}

test('a request that waits behind a crash gets a new worker', async () => {
  const { queue, workers } = mockQueue();
  const crashed = assert.rejects(queue.call(REQUEST), { message: 'trap' });
  const next = queue.call(REQUEST);
  await settle();

  workers[0]!.reply({ crash: 'trap' });
  await crashed;
  await settle();
  workers[1]!.reply({ answer: 1 });
  assert.equal(await next, 1);
  assert.ok(workers[0]!.isEnded);
});

test('a worker that hangs on an old text is replaced, and its late answer is ignored', async (context) => {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  const { queue, workers } = mockQueue();
  const cancelled = assert.rejects(queue.call(REQUEST), Cancelled);
  queue.expire();
  const next = queue.call(REQUEST);
  await settle();

  context.mock.timers.runAll();
  await cancelled;
  await settle();
  workers[0]!.reply({ answer: 'old' });
  workers[1]!.reply({ answer: 'new' });
  assert.equal(await next, 'new');
  assert.ok(workers[0]!.isEnded);
});

test('a check reports that the module could not be loaded', async () => {
  const engine = new Engine({
    module: Promise.reject(new Error('offline')),
    startWorker: () => assert.fail(),
  });
  await assert.rejects(engine.ready);
  assert.equal((await engine.check()).message, 'offline');
});
