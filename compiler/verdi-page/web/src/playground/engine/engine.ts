// The playground's replacement for the server of `verdic explore`.
//
// Diagnostics, the debugger's questions and the running job each have a worker, so none waits for another.
// All state is here. A job is stopped by ending its worker: a flag in shared memory would need HTTP headers
// that many static hosts cannot set.

import type { Job, Program, Progress, Questions } from '../../api.ts';
import { Crash } from './crash.ts';
import type { Conclusion, Diagnostic, Report, Request, Update } from './protocol.ts';
import { Cancelled, type Host, WorkerQueue } from './queue.ts';

export { Crash };

const NEW_REPORT: Report = {
  status: 'running',
  sections: [],
  activity: null,
  progress: null,
  diagnostics: [],
  summary: null,
  exitCode: null,
  json: null,
  message: null,
};

export class Engine {
  /** Settles when the module is compiled. Calls need not wait for it. */
  readonly ready: Promise<void>;
  private readonly host: Host;
  private readonly diagnostics: WorkerQueue;
  private readonly questions: WorkerQueue;
  private jobQueue: WorkerQueue | null = null;
  /** The last job that the debugger has started for the current text. */
  private job: Job | null = null;
  private source = '';
  private version = 1;

  constructor(host: Host) {
    this.host = host;
    this.diagnostics = new WorkerQueue(host);
    this.questions = new WorkerQueue(host);
    this.ready = host.module.then(() => {});
  }

  /** The errors and warnings of a text. A slow call that a newer one replaces reports none. */
  async diagnose(source: string): Promise<Diagnostic[]> {
    this.diagnostics.expire();
    try {
      return await this.diagnostics.call({ diagnose: { source } });
    } catch (error) {
      if (error instanceof Cancelled) return [];
      throw error;
    }
  }

  /** Sets the text that `check` and `ask` are about. A change stops the running job. */
  setSource(source: string): void {
    if (source === this.source) return;
    this.source = source;
    this.version += 1;
    this.job = null;
    this.questions.expire();
    this.stop();
  }

  /** Runs all checks and tests. If that fails or is stopped, the report says so and keeps its sections. */
  async check(onUpdate?: (report: Report) => void): Promise<Report> {
    let report = NEW_REPORT;
    const change = (fields: Partial<Report>) => {
      report = { ...report, ...fields };
      onUpdate?.(report);
    };
    const follow = (update: Update) =>
      change('section' in update ? { sections: [...report.sections, update.section] } : update);

    onUpdate?.(report);
    try {
      const conclusion = await this.runJob<Conclusion>({ check: { source: this.source } }, follow);
      change({ ...conclusion, status: 'finished', activity: null, progress: null });
    } catch (error) {
      const status = error instanceof Cancelled ? 'stopped' : 'failed';
      change({ status, message: whyUnfinished(error, report.progress) });
    }
    return report;
  }

  /** Stops `check`, or a job of the debugger. */
  stop(): void {
    this.jobQueue?.close();
  }

  /** Answers a question of the debugger. The texts in the answer are not yet made printable. */
  ask<Q extends keyof Questions>(name: Q, question: Questions[Q][0]): Promise<Questions[Q][1]> {
    return this.answer(name, question) as Promise<Questions[Q][1]>;
  }

  /** Ends all workers. */
  close(): void {
    this.stop();
    this.diagnostics.close();
    this.questions.close();
  }

  private async answer(name: keyof Questions, question: unknown): Promise<unknown> {
    const { source, version } = this;
    const askModule = <Answer>() => this.questions.call<Answer>({ ask: { source, name, question } });

    switch (name) {
      case 'state':
        return { version, job: this.jobState() };
      case 'start':
        void this.startJob(question as Questions['start'][0]);
        return this.jobState();
      case 'stop':
        if (this.job?.running) this.stop();
        return this.jobState();
      case 'program':
        return { ...(await askModule<Program>()), version };
      case 'opening':
        // This short search may end the module at its time limit. The debugger then opens at the first world.
        return askModule().catch(() => ({ found: null, decided: false }));
      default:
        return askModule();
    }
  }

  private jobState(): Job | null {
    return this.job && { ...this.job };
  }

  private async startJob({ kind, check }: Questions['start'][0]): Promise<void> {
    const job: Job = { kind, check, version: this.version, running: true, progress: null };
    this.job = job;

    try {
      const request = { job: { source: this.source, kind, check } };
      job.result = await this.runJob<Required<Job>['result']>(request, (update) =>
        Object.assign(job, update),
      );
    } catch (error) {
      job.error = whyUnfinished(error, job.progress && 'worlds' in job.progress ? job.progress : null);
    }
    job.running = false;
    delete job.progress;
  }

  /** Stops the running job, and runs another in a new worker. */
  private async runJob<Answer>(request: Request, onUpdate: (update: Update) => void): Promise<Answer> {
    this.stop();
    const queue = new WorkerQueue(this.host);
    this.jobQueue = queue;
    try {
      return await queue.call<Answer>(request, onUpdate);
    } finally {
      queue.close();
    }
  }
}

function whyUnfinished(error: unknown, progress: Progress | null): string {
  if (!(error instanceof Cancelled)) return (error as Error).message;
  const extent = progress ? ` after ${progress.worlds.toLocaleString('en-US')} worlds` : '';
  return `Stopped${extent}. The check that was running has no verdict.`;
}
