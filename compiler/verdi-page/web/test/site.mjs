// A static server for the playground. It uses a subfolder, and sets no special headers.

import { once } from 'node:events';
import { readFileSync, readdirSync } from 'node:fs';
import { createServer } from 'node:http';
import { extname, join } from 'node:path';

const BASE = '/some/folder/playground/';
const TYPES = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css' };

/** Serves the files of a folder until the process ends, and returns their address. */
export async function serve(folder) {
  const names = new Map(readdirSync(folder).map((name) => [BASE + name, name])).set(BASE, 'index.html');
  const server = createServer((request, response) => {
    const name = names.get(request.url);
    if (!name) return response.writeHead(404).end();
    response.setHeader('Content-Type', TYPES[extname(name)] ?? 'application/octet-stream');
    response.end(readFileSync(join(folder, name)));
  });
  await once(server.listen(0, '127.0.0.1').unref(), 'listening');
  return `http://127.0.0.1:${server.address().port}${BASE}`;
}
