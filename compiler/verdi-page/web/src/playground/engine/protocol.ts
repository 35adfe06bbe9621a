// The messages between the page and the WebAssembly module, which is the crate `verdi-playground`.

import type { JobKind, Progress, Row, Run } from '../../api.ts';

/** A template of `verdic new`. */
export interface Template {
  name: string;
  about: string;
  text: string;
}

/** `from` and `to` are indices into the source, as a JavaScript string. */
export interface Diagnostic {
  from: number;
  to: number;
  severity: 'error' | 'warning' | 'note';
  code: string;
  message: string;
  label: string;
  notes: string[];
  fix: { from: number; to: number; text: string; help: string } | null;
}

export interface Verdict {
  /** The title of the check or test. The only property of a test is `test`. */
  check: string;
  property: string;
  verdict: string;
  /** The verdict in words, with the length of its run or the bounds that it rests on. */
  summary: string;
  expected: boolean;
  /** The counterexample or example, for the debugger. */
  run: Run | null;
}

/** A part of what `verdic check` prints. */
export interface Section {
  kind: 'check' | 'test' | 'diagnostic' | 'note';
  text: string;
  expected: boolean;
  rows: Verdict[];
}

/** What `verdic check --json` prints. */
export interface ReportJson {
  checks: (Row & { name: string })[];
  tests: Record<string, unknown>[];
  diagnostics: Record<string, unknown>[];
  exit_code: number;
}

/** What is known so far about all checks and tests of a file. */
export interface Report {
  status: 'running' | 'finished' | 'stopped' | 'failed';
  sections: Section[];
  /** The title of the check that is running, or other work that takes time. */
  activity: string | null;
  progress: Progress | null;
  /** These include the warnings that only a search reveals. */
  diagnostics: Diagnostic[];
  summary: string | null;
  exitCode: number | null;
  json: ReportJson | null;
  /** Why the report is incomplete, if it was stopped or has failed. */
  message: string | null;
}

/** The answer to the request `check`. */
export type Conclusion = Pick<Report, 'diagnostics' | 'summary' | 'exitCode' | 'json'>;

export type Request =
  | { templates: Record<string, never> }
  | { diagnose: { source: string } }
  | { check: { source: string } }
  | { ask: { source: string; name: string; question: unknown } }
  | { job: { source: string; kind: JobKind; check: number } };

export type Update = { section: Section } | { activity?: string | null; progress: Progress | null };

/** A request gets any number of updates, and then one of the other replies. */
export type Reply =
  | { update: Update }
  | { answer: unknown }
  | { error: { message: string; possible_steps: number | null } }
  | { crash: string };

/** What the page posts to a worker. All workers share the compiled module, so a new one starts quickly. */
export interface Envelope {
  module: WebAssembly.Module;
  request: Request;
}
