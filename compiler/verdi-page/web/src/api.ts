// The questions that the server answers, and the shape of its answers.

export type Path = readonly number[];

export interface Check {
  title: string;
  system: string;
  network: string | null;
  file: string;
  line: number;
}

export interface Program {
  version: number;
  checks: Check[];
  files: { name: string; text: string }[];
  errors: string | null;
}

export interface Packet {
  copy: number;
  src: string;
  dst: string;
  body: string;
  sent_in: number;
}

export interface Act {
  act: 'send' | 'add' | 'lose' | 'output' | 'start' | 'stop';
  packet?: Packet;
  node?: string;
  body?: string;
  caller?: number;
  timer?: string;
}

export interface Change {
  node: string | null;
  field: string;
  before: string;
  after: string;
}

export interface Step {
  step: number;
  rule: string;
  args: unknown[];
  text: string;
  event: 'start' | 'input' | 'deliver' | 'timeout' | 'crash' | 'reboot' | 'network' | 'folded';
  node?: string;
  body?: string;
  caller?: number;
  timer?: string;
  packet?: Packet;
  handlers: { node: string; handler: string }[];
  acts: Act[];
  changes: Change[];
  /** The line of the first handler. It may be in a file that the page does not have. */
  line?: number | null;
  ignored?: boolean;
  /** In the run of an inner system: whether it received a packet that was not in flight. */
  unsent?: boolean;
  fault?: string;
}

export interface Field {
  name: string;
  value: string;
  durability: 'volatile' | 'durable' | 'ghost';
  /** Whether it is as in the first world. */
  first: boolean;
}

export interface Node {
  name: string;
  fields: Field[];
  timers: string[];
}

export interface World {
  nodes: Node[];
  network: { name: string; value: string }[];
  packets: { src: string; dst: string; body: string; copies: number }[];
}

/** Why a property is violated or reached. */
export interface Explanation {
  headline: string;
  details: string[];
}

export interface Property {
  name: string;
  reach: boolean;
  source: string | null;
  /** Its truth in each world of the path. */
  truth: (boolean | null)[];
  why: Explanation | null;
}

export interface PossibleStep {
  rule: string;
  text: string;
  nodes: string[];
  outcome: 'changes' | 'idle' | 'held back' | 'fault';
  breaks: string[];
  reaches: string[];
}

export interface View {
  path: number[];
  nodes: string[];
  steps: Step[];
  /** The same run as the subject of a transformer sees it. */
  inner: Step[] | null;
  fault: string | null;
  world: World | null;
  /** The worlds that `refines` compares this one with. */
  subjects: ({ title: string; world: World } | null)[];
  properties: Property[];
  possible: { steps: PossibleStep[]; heldBack: string[] } | null;
}

export interface Growth {
  worlds: number;
  complete: boolean;
  parts: { part: string; values: number }[];
  rules: { rule: string; fired: number; new: number }[];
}

export type JobKind = 'check' | 'ladder' | 'prove';

export interface Row {
  property: string;
  verdict: string;
  expected: boolean;
  reason: string | null;
  limits: string[];
  notes: string[];
  distinct: number;
  elapsed_ms: number;
  length?: number;
  /** For an infinite run: the number of steps before those that repeat. */
  loop?: number;
  trace?: Step[];
  ending?: Explanation;
}

export interface Coverage {
  files: { file: string; lines: { line: number; ran: number }[]; never: { line: number }[] }[];
}

export interface Ladder {
  properties: {
    property: string;
    weakest: string | null;
    cells: { network: string; verdict: string; steps: number | null; distinct: number }[];
  }[];
  notes: string[];
}

export interface Proofs {
  proofs: {
    system: string;
    network: string;
    properties: {
      name: string;
      verdict: string;
      violation?: { before: string[]; step: string; after: string[] };
      refused?: { file: string; line: number; what: string };
    }[];
    found: string[];
    notes: string[];
    refused: { file: string; line: number; what: string } | null;
  }[];
}

export interface Progress {
  worlds: number;
  steps: number;
  queue: number;
  depth: number;
  bytes: number;
  seconds: number;
  rate: number;
}

export interface Job {
  kind: JobKind;
  check: number;
  version: number;
  running: boolean;
  progress?: Progress | null;
  result?: { found: unknown; notes: string[] };
  error?: string;
}

/** The verdicts of a finished check, one for each property. */
export const rowsOf = (job: Job | null): Row[] => (job?.result?.found as { checks: Row[] } | undefined)?.checks ?? [];

export interface Questions {
  program: [Record<string, never>, Program];
  state: [Record<string, never>, { version: number; job: Job | null }];
  stop: [Record<string, never>, Job | null];
  opening: [{ check: number | null }, { found: { check: number; path: number[] } | null; decided: boolean }];
  walk: [{ check: number; path: Path }, View];
  path: [{ check: number; steps: Step[] }, { path: number[] }];
  growth: [{ check: number }, Growth];
  start: [{ check: number; kind: JobKind }, Job];
  chart: [{ check: number; path: Path }, { text: string }];
  itf: [{ check: number; path: Path }, { text: string }];
  test: [{ check: number; path: Path; property?: string }, { text: string }];
}

/** Asks the server. An error has the message that it answered. */
export async function ask<Q extends keyof Questions>(name: Q, question: Questions[Q][0]): Promise<Questions[Q][1]> {
  let response: Response;
  try {
    response = await fetch(`/api/${name}`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json' },
      body: JSON.stringify(question),
    });
  } catch {
    throw new Error('verdic explore has stopped. Start it again and reload this page.');
  }
  if (!response.ok) throw new Error(await response.text());
  return (await response.json()) as Questions[Q][1];
}
