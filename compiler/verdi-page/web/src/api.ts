// The questions that the server answers, and the shape of its answers.

import { printable } from './printable.ts';
import { answerFromFile, saved } from './saved/file.ts';

export type Path = readonly number[];

/** A check, and what replaces its network, bounds and clocks, as `--under`, `--bound` and `--clocks` do. */
export interface Model {
  check: number;
  under: string | null;
  bounds: readonly string[];
  clocks: string | null;
}

export interface Run extends Model {
  path: Path;
}

export interface SourceFile {
  name: string;
  text: string;
}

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
  files: SourceFile[];
  /** The files that these use. */
  imported: SourceFile[];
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

/** A field of a node or, without a node, a variable of the network. Both numbers are positions in the program. */
export interface StateId {
  node: number | null;
  index: number;
}

export interface Change {
  node: string | null;
  field: string;
  before: string;
  after: string;
  /** Whether it changes what a service holds for a client, such as the locks of a transaction. */
  is_held?: boolean;
  /** The field or variable that contains the changed part. */
  state?: StateId | null;
}

/** What a step does to a thread. A thread that is neither spawned nor ended has come to a wait. */
export interface ThreadChange {
  /** `App spawns index(3)`, `Upload waits at line 12`. */
  text: string;
  node: string;
  thread: string;
  is_spawn: boolean;
  /** Whether the thread finishes, or is lost in a crash. */
  is_end: boolean;
  /** Whether the node is a service of the library, whose threads are the requests that it holds back. */
  in_service: boolean;
}

/** What identifies a step in any version of the program. */
export interface Firing {
  rule: string;
  args: unknown[];
}

export interface Step extends Firing {
  step: number;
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
  /** Where the first handler is. */
  file?: string | null;
  line?: number | null;
  /** Whether it brings the answer that a call waits for. */
  is_answer?: boolean;
  /** Whether it brings a request, and the next step brings the answer. */
  is_answered?: boolean;
  /** The thread that the step continues. */
  thread?: string;
  threads?: ThreadChange[];
  /** The wait that the step ends, and what its handler chose: ` (line 8) choosing 1`. */
  choosing?: string;
  /** The time of the run after this step. Only checks with clocks have it. */
  at_ms?: number;
  ignored?: boolean;
  /** In the run of an inner system: whether it received a packet that was not in flight. */
  unsent?: boolean;
  /** If repeated rounds begin with this step: how many steps they have, and what a chart says instead. */
  rounds?: { steps: number; text: string; changes: string[] };
  fault?: string;
}

export interface Field {
  name: string;
  value: string;
  /** The value with the names of threads and handles, if that differs. */
  shown?: string;
  durability: 'volatile' | 'durable' | 'ghost';
  /** Whether a service keeps it to itself. The server lists it only if it is about handles. */
  is_internal?: boolean;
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
  /** In a deadlock or a loop: the threads that wait. */
  waiting?: { node: string; forever: boolean; text: string; reasons: string[] }[] | null;
  /** The state that decided the value of the property. */
  reads?: StateId[];
}

/** What is wrong with a run as a whole: a runtime error, or a loop that violates a liveness property. */
export interface Ending extends Explanation {
  /** For an infinite run: the length of the path before the steps that repeat. */
  loop: number | null;
  /** The steps of the loop that are fair, by the length of the path up to them. */
  fair: number[];
  /** The parts of the liveness property, with their truth in each world. */
  parts: { text: string; truth: (boolean | null)[] }[];
}

/** An expression in one world, and the parts that its value depends on. */
export interface Part {
  text: string;
  value?: string;
  fault?: string;
  /** The variables that a quantifier or pattern has bound for it: `a = Client[0]`. */
  bindings?: string[];
  parts: Part[];
  /** The number of cases of a quantifier or sum that are not among the parts. */
  more?: number;
}

/** An expression in each world of a path, or the mistake in it. A step that faults has no world. */
export type Evaluation = { worlds: (Part | null)[] } | { error: { message: string; notes: string[] } };

export type Formula = { property: string } | { expression: string };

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
  /** If another step has the same text: when its packet was sent. */
  origin: string | null;
  /** The thread that it continues, if it is a timeout or a `resume`. */
  thread: string | null;
  nodes: string[];
  outcome: 'changes' | 'idle' | 'held back' | 'fault';
  breaks: string[];
  reaches: string[];
}

/** One statement about a counterexample. */
export interface Reason {
  kind: 'write' | 'stale_read' | 'fault' | 'race' | 'delay' | 'remark';
  heading: string | null;
  text: string;
  /** The numbers of the steps that it is about. */
  steps: number[];
  lines: { file: string; line: number; source: string }[];
  /** For a race or a delay: the path of the run in the other order. */
  other_order?: number[];
}

export interface View {
  path: number[];
  /** 1 if the path begins with the choice of a first world, which is step 0, and 0 otherwise. */
  uncounted: number;
  nodes: string[];
  steps: Step[];
  /** What the nodes spawn when they start, unless the start is among the steps. */
  spawned: string[];
  /** What the names of handles stand for: `t1 is Transaction(client: App, connection: 0)`. */
  handles: string[];
  /** The same run as the subject of a transformer sees it. */
  inner: Step[] | null;
  fault: string | null;
  /** If there are several, they have the same loop. */
  endings: Ending[];
  /** What the run needs in order to fail. */
  reasons: Reason[];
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
  /** What the check assumes about time. */
  assumptions?: string[];
  notes: string[];
  distinct: number;
  elapsed_ms: number;
  length?: number;
  /** For an infinite run: the number of steps before those that repeat. */
  loop?: number;
  trace?: Step[];
  /** The same run, if it has a shorter tick than the check. */
  run?: Run | null;
  ending?: Explanation;
}

export interface Coverage {
  files: { file: string; lines: { line: number; ran: number }[] }[];
  /** The checks whose searches are incomplete. */
  partial: string[];
}

export interface Ladder {
  properties: {
    property: string;
    weakest: string | null;
    cells: { network: string; verdict: string; steps: number | null; distinct: number; run: Run | null }[];
  }[];
  notes: string[];
}

export interface Refusal {
  file: string;
  line: number;
  what: string;
  instead?: string;
}

/** Names with their values. */
export type Named = Record<string, string>;

/** A step that breaks an induction. */
export interface Violation {
  before: string[];
  step: string;
  after: string[];
  /** Those of its instance. */
  arguments: Named;
  /** The rules and handlers after which the invariant may be false. */
  broken?: string[];
  /** The part of the invariant that is false, and the values of its variables. */
  fails?: { file: string; line: number; what: string };
  bindings?: Named;
  /** Invariants that are false before the step, but on which the proof cannot rest. */
  excluded_by?: string[];
}

export interface ProofRow {
  name: string;
  verdict: string;
  violation?: Violation;
  /** The invariants whose steps are all that is known to be in its way. */
  rests_on?: string[];
  /** It holds in the check, but not without something that proofs ignore. */
  unprovable?: { depends_on: 'timing' | 'order' | 'arguments' | 'inputs' };
  /** Where the solvers have found neither a proof nor a counterexample. */
  undecided?: { step: string };
  /** Where a transformer may lose, add or change an input or an output. */
  not_forwarded?: { step: string };
  states_only?: boolean;
  refused?: Refusal;
}

export interface Proof {
  system: string;
  arguments: Named;
  network: string;
  properties: ProofRow[];
  found: string[];
  notes: string[];
  refused: Refusal | null;
  /** Runs that violate a property, as `verdic prove` prints them. */
  runs: { property: string; arguments: Named; text: string }[];
  /** What the proofs cover and trust. It follows the word "Proofs". */
  basis: string | null;
  why_stopped: string | null;
}

export interface Proofs {
  proofs: Proof[];
}

export interface Progress {
  /** The check, and what is known of it so far. The playground shows that separately. */
  title?: string;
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
  /** That of a proof has the invariants which are not inductive as they are written. */
  progress?: Progress | Proofs | null;
  result?: { found: unknown; notes: string[] };
  error?: string;
}

/** The verdicts of a finished check, one for each property. */
export const rowsOf = (job: Job | null): Row[] =>
  (job?.result?.found as { checks: Row[] } | undefined)?.checks ?? [];

export interface WrittenTest {
  text: string;
  /** The property that it expects. */
  property: string | null;
  /** Those that a test of this run can expect, with their values at its end. */
  expectations: { property: string; holds: boolean }[];
}

export interface Questions {
  program: [Record<string, never>, Program];
  state: [Record<string, never>, { version: number; job: Job | null }];
  stop: [Record<string, never>, Job | null];
  opening: [{ check: number | null }, { found: { check: number; path: number[] } | null; decided: boolean }];
  walk: [Run, View];
  evaluate: [Run & Formula, Evaluation];
  path: [Model & { steps: Firing[] }, { path: number[] }];
  growth: [{ check: number }, Growth];
  start: [{ check: number; kind: JobKind }, Job];
  chart: [Run, { text: string }];
  itf: [Run, { text: string }];
  /** Without a `property`, the server selects one. With `null`, the test expects none. */
  test: [Run & { property?: string | null }, WrittenTest];
}

/** A path has a step that cannot be taken, because it is from another version of the program. */
export class ImpossibleStep extends Error {
  /** The number of steps of the path before that one. */
  readonly possibleSteps: number;

  constructor(message: string, possibleSteps: number) {
    super(message);
    this.possibleSteps = possibleSteps;
  }
}

/** The error that a response reports. It is JSON if the question was read, and text if the request was refused. */
async function errorOf(response: Response): Promise<Error> {
  if (!response.headers.get('Content-Type')?.startsWith('application/json'))
    return new Error(await response.text());
  const { message, possible_steps } = (await response.json()) as {
    message: string;
    possible_steps: number | null;
  };
  return possible_steps === null ? new Error(message) : new ImpossibleStep(message, possible_steps);
}

/** Answers the questions of the page. */
type Backend = <Q extends keyof Questions>(name: Q, question: Questions[Q][0]) => Promise<Questions[Q][1]>;

/** The server that has sent the page's program, and the version of that program. */
let known: { server: string | null; version: string } | null = null;

/** The questions by which the page learns of a new version. */
const ABOUT_VERSIONS: (keyof Questions)[] = ['state', 'program'];

/**
 * An answer about another program than the page's never arrives. If the files have changed, the views ask again once
 * they have the new program. If another server has taken the address, the page reloads.
 */
const askServer: Backend = async (name, question) => {
  let response: Response;
  try {
    response = await fetch(`/api/${name}`, {
      method: 'POST',
      headers: { 'Content-Type': 'application/json', Accept: 'application/json' },
      body: JSON.stringify(question),
    });
  } catch {
    throw new Error('verdic explore has stopped. Start it again to continue.');
  }

  const server: string | null = response.headers.get('Verdi-Server');
  const version: string | null = response.headers.get('Verdi-Version');
  if (known && version !== null) {
    const isReplaced: boolean = server !== known.server;
    if (isReplaced) location.reload();
    if (isReplaced || (version !== known.version && !ABOUT_VERSIONS.includes(name)))
      return new Promise(() => {});
  }

  if (!response.ok) throw await errorOf(response);
  const answer = await response.json();
  if (name === 'program') known = { server, version: String((answer as Program).version) };
  return answer;
};

let backend = askServer;

/** Sends all questions to a replacement for the server, such as the playground's workers. */
export function setBackend(replacement: Backend) {
  backend = replacement;
}

/** The questions whose answers are saved as they are, and not shown. */
const FILES: (keyof Questions)[] = ['chart', 'itf'];

/** Asks the backend, or the file that the page was saved in. An error has the message that it answered. */
export async function ask<Q extends keyof Questions>(
  name: Q,
  question: Questions[Q][0],
): Promise<Questions[Q][1]> {
  if (saved) return answerFromFile(saved, name, question);
  const answer = await backend(name, question).catch((error: Error) => {
    throw error instanceof ImpossibleStep
      ? new ImpossibleStep(printable(error.message), error.possibleSteps)
      : new Error(printable(error.message));
  });
  return FILES.includes(name) ? answer : printable(answer);
}
