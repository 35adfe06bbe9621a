// Prints `templates.json` for the module on standard input. The build runs this script in Node.

import { readFileSync } from 'node:fs';
import { instantiate } from './instance.ts';

const module = await WebAssembly.compile(readFileSync(0));
const serve = await instantiate(module, (reply) => {
  if (!('answer' in reply)) throw new Error(JSON.stringify(reply));
  console.log(JSON.stringify(reply.answer));
});
serve({ templates: {} });
