// @ts-check
// A shop: `POST /buy` charges a card at the payment service in PAYMENTS_URL. It needs Node.js 26.
//
//     node checkout.mjs PORT [--fix true]

import { randomUUID } from 'node:crypto';
import { createServer } from 'node:http';
import { parseArgs } from 'node:util';

const { values: options, positionals } = parseArgs({
  options: { fix: { type: 'string', default: 'false' } },
  allowPositionals: true,
});

const KEYED = options.fix === 'true';
const ATTEMPTS = 2;
const TIMEOUT_MS = 2000;

/**
 * Charges an amount, and tries again if no answer comes.
 * @param {number} amount in cents
 * @returns {Promise<boolean>} whether the charge is known to have been made
 */
async function charge(amount) {
  const headers = new Headers({ 'content-type': 'application/json' });
  // The bug: without a key, the payment service cannot tell a retry from a new charge.
  if (KEYED) headers.set('idempotency-key', randomUUID());
  for (let attempt = 1; attempt <= ATTEMPTS; attempt++) {
    try {
      const response = await fetch(`${process.env.PAYMENTS_URL}/charges`, {
        method: 'POST',
        headers,
        body: JSON.stringify({ amount }),
        signal: AbortSignal.timeout(TIMEOUT_MS),
      });
      await response.text();
      return response.ok;
    } catch (error) {
      console.error(`attempt ${attempt} got no answer: ${error}`);
    }
  }
  return false;
}

createServer(async (request, response) => {
  if (request.method !== 'POST' || request.url !== '/buy') response.writeHead(404).end();
  else if (await charge(700)) response.writeHead(200).end('paid');
  else response.writeHead(502).end('failed');
}).listen(Number(positionals[0]), '127.0.0.1');
