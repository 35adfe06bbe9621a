// The script of a Web Worker. The page sends one request at a time, and ends the worker after a crash.

import { explainException } from './crash.ts';
import { type Serve, instantiate } from './instance.ts';
import type { Envelope, Reply } from './protocol.ts';

const reply = (message: Reply) => self.postMessage(message);

let serve: Serve | undefined;

self.onmessage = async ({ data }: MessageEvent<Envelope>) => {
  try {
    serve ??= await instantiate(data.module, reply);
    serve(data.request);
  } catch (error) {
    reply({ crash: explainException(error) });
  }
};
