// One instance of the module, and the functions that it imports.

import { Crash, explainPanic } from './crash.ts';
import type { Reply, Request } from './protocol.ts';

interface Exports {
  memory: WebAssembly.Memory;
  serve(length: number): void;
}

/** Serves a request before it returns. After an exception, it must not be called again. */
export type Serve = (request: Request) => void;

/** Rust's JSON parser refuses half of a surrogate pair. Its replacement has the same length. */
const wellFormed = (_key: string, value: unknown) =>
  typeof value === 'string' ? value.replace(/\p{Surrogate}/gu, '\ufffd') : value;

export async function instantiate(module: WebAssembly.Module, reply: (reply: Reply) => void): Promise<Serve> {
  let requestBytes = new Uint8Array();

  // The buffer is replaced whenever the memory grows, so no view of it is kept.
  const bytesAt = (address: number, length: number) => new Uint8Array(exports.memory.buffer, address, length);
  const textAt = (address: number, length: number) => new TextDecoder().decode(bytesAt(address, length));

  const host = {
    now: () => performance.now(),
    give_up(address: number, length: number): never {
      throw new Crash(textAt(address, length));
    },
    read_request(address: number): void {
      bytesAt(address, requestBytes.length).set(requestBytes);
    },
    send_message(address: number, length: number): void {
      const message = JSON.parse(textAt(address, length)) as Reply | { panic: string };
      if ('panic' in message) throw new Crash(explainPanic(message.panic));
      reply(message);
    },
  };
  const exports = (await WebAssembly.instantiate(module, { host })).exports as unknown as Exports;

  return (request) => {
    requestBytes = new TextEncoder().encode(JSON.stringify(request, wellFormed));
    exports.serve(requestBytes.length);
  };
}
