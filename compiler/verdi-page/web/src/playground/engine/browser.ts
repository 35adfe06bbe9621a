// Loads the engine's files, which are beside the page's script.

import { Engine } from './engine.ts';
import type { Reply, Template } from './protocol.ts';

const ADVICE = 'Check your connection and reload the page.';

const urlOf = (file: string) => new URL(file, import.meta.url);

/** Begins to download the module. Calls of the engine wait for it. */
export const startEngine = (): Engine => new Engine({ module: loadModule(), startWorker });

/** The templates have their own file, so that the editor can show one while the module loads. */
export const fetchTemplates = (): Promise<Template[]> => download('templates.json', (body) => body.json());

async function download<T>(file: string, read: (response: Response) => Promise<T>): Promise<T> {
  try {
    const response = await fetch(urlOf(file));
    if (!response.ok) throw new Error(`status ${response.status}`);
    return await read(response);
  } catch (error) {
    throw new Error(`The playground could not load ${file} (${(error as Error).message}). ${ADVICE}`);
  }
}

async function loadModule(): Promise<WebAssembly.Module> {
  // `compileStreaming` would fail on a server that does not know the media type of WebAssembly.
  const bytes = await download('verdi.wasm', (body) => body.arrayBuffer());
  try {
    return await WebAssembly.compile(bytes);
  } catch (error) {
    throw new Error(`The playground needs a recent browser with WebAssembly turned on (${error}).`);
  }
}

function startWorker(onReply: (reply: Reply) => void): Worker {
  const worker = new Worker(urlOf('worker.js'));
  worker.onmessage = ({ data }: MessageEvent<Reply>) => onReply(data);
  worker.onerror = () => onReply({ crash: `The playground could not start worker.js. ${ADVICE}` });
  return worker;
}
