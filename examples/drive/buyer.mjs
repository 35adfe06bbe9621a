// @ts-check
// The buyer of the README's shop: `POST /buy` takes an item if the stock service has one. It needs Node.js 26.
//
//     node buyer.mjs PORT STOCK_URL

import { createServer } from 'node:http';

const [port, stock] = process.argv.slice(2);

/** @returns {Promise<boolean>} whether an item was left */
async function buy() {
  const left = Number(await (await fetch(`${stock}/stock`)).text());
  // The bug: another buyer may take the item between the two requests.
  if (left > 0) await (await fetch(`${stock}/take`, { method: 'POST' })).text();
  return left > 0;
}

createServer(async (request, response) => {
  if (request.method !== 'POST' || request.url !== '/buy') response.writeHead(404).end();
  else if (await buy()) response.writeHead(200).end('bought');
  else response.writeHead(409).end('sold out');
}).listen(Number(port), '127.0.0.1');
