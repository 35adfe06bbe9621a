// A queue of requests for one worker, which is replaced when it crashes or hangs.

import { ImpossibleStep } from '../../api.ts';
import { Crash } from './crash.ts';
import type { Envelope, Reply, Request, Update } from './protocol.ts';

export interface WorkerHandle {
  postMessage(envelope: Envelope): void;
  terminate(): void;
}

/** What differs between a browser and the tests in Node. */
export interface Host {
  module: Promise<WebAssembly.Module>;
  startWorker(onReply: (reply: Reply) => void): WorkerHandle;
}

/** The page has ended a request because it no longer wants the answer. */
export class Cancelled extends Error {}

interface Call {
  request: Request;
  onUpdate: ((update: Update) => void) | undefined;
  resolve(answer: unknown): void;
  reject(error: unknown): void;
}

/** How long requests about an old text may delay newer ones. Most end sooner, and keep their worker. */
const GRACE_MS = 2000;

export class WorkerQueue {
  private readonly host: Host;
  private worker: WorkerHandle | null = null;
  /** The first call is the one that runs. */
  private calls: Call[] = [];

  constructor(host: Host) {
    this.host = host;
  }

  call<Answer>(request: Request, onUpdate?: (update: Update) => void): Promise<Answer> {
    return new Promise((resolve, reject) => {
      this.calls.push({ request, onUpdate, resolve, reject });
      if (this.calls.length === 1) void this.postFirst();
    });
  }

  /** Cancels the calls that were made so far, unless they end soon. */
  expire(): void {
    const outdated = [...this.calls];
    if (outdated.length === 0) return;

    const cancel = () => {
      if (this.calls.some((call) => outdated.includes(call))) this.cancel(outdated, 'The model has changed.');
    };
    setTimeout(cancel, GRACE_MS);
  }

  /** Cancels all calls and ends the worker, which is the only way to free its memory. */
  close(): void {
    this.cancel(this.calls, 'Stopped.');
  }

  /** Cancels the oldest calls. The others get a new worker. */
  private cancel(oldest: Call[], reason: string): void {
    this.endWorker();
    this.calls = this.calls.filter((call) => !oldest.includes(call));
    for (const call of oldest) call.reject(new Cancelled(reason));
    void this.postFirst();
  }

  private async postFirst(): Promise<void> {
    const call = this.calls[0];
    if (!call) return;

    // The call may be cancelled while the module loads.
    try {
      const module = await this.host.module;
      if (call !== this.calls[0]) return;
      this.worker ??= this.startWorker();
      this.worker.postMessage({ module, request: call.request });
    } catch (error) {
      if (call === this.calls[0]) this.receive({ crash: (error as Error).message });
    }
  }

  private startWorker(): WorkerHandle {
    // Replies may still arrive from a worker that was ended.
    const worker = this.host.startWorker((reply) => {
      if (worker === this.worker) this.receive(reply);
    });
    return worker;
  }

  private endWorker(): void {
    this.worker?.terminate();
    this.worker = null;
  }

  private receive(reply: Reply): void {
    if ('update' in reply) return this.calls[0]?.onUpdate?.(reply.update);

    const call = this.calls.shift();
    if ('answer' in reply) {
      call?.resolve(reply.answer);
    } else if ('error' in reply) {
      const { message, possible_steps } = reply.error;
      call?.reject(
        possible_steps === null ? new Error(message) : new ImpossibleStep(message, possible_steps),
      );
    } else {
      this.endWorker();
      call?.reject(new Crash(reply.crash));
    }
    void this.postFirst();
  }
}
