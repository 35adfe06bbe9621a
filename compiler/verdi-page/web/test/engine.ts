// Tests the playground's module, worker and client in Node, against the native program in $VERDIC.
// The argument is the folder of a built playground. `compiler/verdi-playground/test` runs this file.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { ImpossibleStep, type Job, type JobKind, type Ladder, type Proofs, rowsOf } from '../src/api.ts';
import { OUT_OF_MEMORY, STACK_OVERFLOW } from '../src/playground/engine/crash.ts';
import { Engine } from '../src/playground/engine/engine.ts';
import type { Report, ReportJson, Template } from '../src/playground/engine/protocol.ts';

const built = (file: string) => readFileSync(join(process.argv[2]!, file));
const module = WebAssembly.compile(built('verdi.wasm'));
const templates = JSON.parse(built('templates.json').toString()) as Template[];
const template = (name: string) => templates.find((it) => it.name === name)!.text;

const folder = mkdtempSync(join(tmpdir(), 'verdi-'));
process.on('exit', () => rmSync(folder, { recursive: true }));

/** The real script of the worker, after what a browser defines for it. */
const WORKER = `
  const { parentPort } = require('node:worker_threads');
  globalThis.self = { postMessage: (reply) => parentPort.postMessage(reply) };
  parentPort.on('message', (data) => self.onmessage({ data }));
  ${built('worker.js')}`;

/** Node keeps 192 KiB of this for itself. The rest is about the 500 KiB of a worker in Chromium. */
const STACK_MIB = 0.67;

function engineTest(name: string, body: (engine: Engine) => Promise<void>, stackSizeMb = STACK_MIB): void {
  const options = { eval: true, resourceLimits: { stackSizeMb } };
  test(name, async () => {
    const engine = new Engine({
      module,
      startWorker: (onReply) => new Worker(WORKER, options).on('message', onReply),
    });
    await body(engine).finally(() => engine.close());
  });
}

function verdic(...args: string[]): string {
  const ended = spawnSync(resolve(process.env.VERDIC!), args, { cwd: folder, maxBuffer: 1 << 28 });
  assert.ifError(ended.error);
  return ended.stdout.toString();
}

function check(engine: Engine, source: string, onUpdate?: (report: Report) => void): Promise<Report> {
  engine.setSource(source);
  return engine.check(onUpdate);
}

const withoutTimes = (json: string) =>
  JSON.parse(json, (key, value) => (['elapsed_ms', 'again'].includes(key) ? undefined : value)) as ReportJson;

/** With one thread, the whole report agrees: verdicts, counts, counterexamples, notes, warnings and tests. */
async function assertNativeReport(engine: Engine, source: string): Promise<Report> {
  const report = await check(engine, source);
  assert.equal(report.message, null);

  writeFileSync(join(folder, 'model.verdi'), source);
  const native = verdic('check', 'model.verdi', '--json', '--workers', '1');
  assert.deepEqual(withoutTimes(JSON.stringify(report.json)), withoutTimes(native));
  return report;
}

async function assertStillWorks(engine: Engine): Promise<void> {
  assert.deepEqual(await engine.diagnose(COUNTER), []);
  assert.equal((await check(engine, COUNTER)).exitCode, 1);
}

async function jobWhen(engine: Engine, isReady: (job: Job) => unknown): Promise<Job> {
  for (;;) {
    const { job } = await engine.ask('state', {});
    if (isReady(job!)) return job!;
    await sleep(10);
  }
}

async function finishJob(engine: Engine, kind: JobKind): Promise<Job> {
  await engine.ask('start', { kind, check: 0 });
  const job = await jobWhen(engine, (job) => !job.running);
  assert.equal(job.error, undefined);
  return job;
}

const COUNTER = template('counter');
const FIRST_CHECK = { check: 0, under: null, bounds: [], clocks: null };

/** A billion worlds, each with its own list of this length. */
const hugeModel = (length: number) => `
  system Huge {
    node Writer {
      input Left | Right
      state entries: List<int> = [i + 1 for i in 0..${length}]
      on input Left { entries[0] := 2 * entries[0] % 1000000007 }
      on input Right { entries[0] := (2 * entries[0] + 1) % 1000000007 }
    }
    invariant positive: Writer.entries[0] >= 0
  }
  check "huge" Huge { under async; holds positive }`;

const modelWithHandler = (body: string) => `
  system S {
    node N {
      input Go
      state x: int = 0
      on input Go when x == 0 { ${body} }
    }
    invariant zero: N.x == 0
  }
  check "c" S { under async; holds zero }`;

const NESTINGS = {
  blocks: (depth: number) => `${'if x == 0 { '.repeat(depth)}x := 1${' }'.repeat(depth)}`,
  operators: (depth: number) => `x := 1${' + x'.repeat(depth)}`,
  calls: (depth: number) => `x := ${'max(x, '.repeat(depth)}1${')'.repeat(depth)}`,
  matches: (depth: number) => `x := ${'match x { 1 => 0, _ => '.repeat(depth)}1${' }'.repeat(depth)}`,
};

test('the templates are those of `verdic new`', () => {
  const listed = [...verdic('new', '--help').matchAll(/^ +- (\w+):/gm)].map((match) => match[1]);
  assert.ok(templates.length >= 14);
  for (const { name, text } of templates) {
    assert.ok(listed.includes(name), name);
    verdic('new', name, '--template', name);
    assert.equal(text, readFileSync(join(folder, `${name}.verdi`), 'utf8'));
  }
});

for (const { name, text } of templates) {
  engineTest(`${name} gets its native report, and its runs open in the debugger`, async (engine) => {
    const { sections, json } = await assertNativeReport(engine, text);
    const rows = sections.filter((it) => it.kind === 'check').flatMap((it) => it.rows);
    assert.ok(rows.length > 0);

    for (const [index, { trace, verdict }] of json!.checks.entries()) {
      const row = rows[index]!;
      assert.equal(row.verdict, verdict);
      const view = row.run && (await engine.ask('walk', row.run));
      assert.deepEqual(
        view?.steps.map((step) => [step.rule, step.node]),
        trace?.map((step) => [step.rule, step.node]),
      );
    }
  });
}

engineTest('a report has warnings and tests', async (engine) => {
  const failingTest = '\ntest "t" for S under async { expect N.x == 1 }';
  const { sections } = await assertNativeReport(engine, modelWithHandler('let y = 1; x := 1') + failingTest);
  assert.deepEqual(
    sections.map((it) => `${it.kind} ${it.expected}`),
    ['diagnostic true', 'check false', 'test false'],
  );
});

engineTest('texts without a model get their native report', async (engine) => {
  for (const source of ['', 'system {', '\0', 'use "other.verdi".{A}'])
    await assertNativeReport(engine, source);
});

engineTest('a diagnostic and its fix have positions in UTF-16', async (engine) => {
  const correct = `// é 😀 \ud800\n${COUNTER}`;
  const source = correct.replace('value + 1', 'valeu + 1');
  const { from, to, fix } = (await engine.diagnose(source))[0]!;
  assert.equal(source.slice(from, to), 'valeu');
  assert.equal(source.slice(0, fix!.from) + fix!.text + source.slice(fix!.to), correct);
});

engineTest("the debugger opens a job's counterexample, and answers about it", async (engine) => {
  engine.setSource(COUNTER);
  const job = await finishJob(engine, 'check');
  assert.equal(job.version, (await engine.ask('program', {})).version);

  const { path } = await engine.ask('path', { ...FIRST_CHECK, steps: rowsOf(job)[0]!.trace! });
  const run = { ...FIRST_CHECK, path };
  assert.equal((await engine.ask('walk', run)).properties[0]!.truth.at(-1), false);
  assert.deepEqual((await engine.ask('opening', { check: null })).found, { check: 0, path });

  assert.ok('worlds' in (await engine.ask('evaluate', { ...run, expression: 'Db.value' })));
  assert.ok((await engine.ask('growth', { check: 0 })).complete);
  for (const name of ['chart', 'itf', 'test'] as const)
    assert.match((await engine.ask(name, run)).text, /Db/);

  await assert.rejects(engine.ask('walk', { ...run, path: [0, 999] }), ImpossibleStep);
  await assert.rejects(engine.ask('walk', { ...run, path: [2 ** 32] }));
});

engineTest('the fault ladder and the prover run', async (engine) => {
  engine.setSource(template('lock'));
  const ladder = (await finishJob(engine, 'ladder')).result!.found as Ladder;
  assert.ok(ladder.properties[0]!.cells.some((cell) => cell.run));

  const { proofs } = (await finishJob(engine, 'prove')).result!.found as Proofs;
  assert.equal(proofs[0]!.properties[0]!.verdict, 'proved');
});

engineTest('a report that is stopped keeps its finished checks', async (engine) => {
  const report = await check(engine, COUNTER + hugeModel(1), ({ activity, progress }) => {
    if (activity === 'huge' && progress) engine.stop();
  });
  assert.equal(report.status, 'stopped');
  assert.match(report.message!, /^Stopped after [\d,]+ worlds/);
  assert.equal(report.sections[0]!.rows[0]!.verdict, 'violated');
  await assertStillWorks(engine);
});

engineTest('questions are answered during a job, and an edit discards it', async (engine) => {
  engine.setSource(hugeModel(1));
  await engine.ask('start', { kind: 'check', check: 0 });
  await jobWhen(engine, (job) => job.progress || !job.running);
  assert.deepEqual((await engine.ask('walk', { ...FIRST_CHECK, path: [] })).nodes, ['Writer']);

  engine.setSource(COUNTER);
  assert.equal((await engine.ask('state', {})).job, null);
});

engineTest('an edit stops a check', async (engine) => {
  engine.setSource(hugeModel(1));
  const report = engine.check();
  engine.setSource(COUNTER);
  assert.equal((await report).status, 'stopped');
});

for (const [name, nest] of Object.entries(NESTINGS)) {
  engineTest(`${name} can be nested up to the limit of 200 levels`, async (engine) => {
    const model = (depth: number) => modelWithHandler(nest(depth));
    assert.equal((await assertNativeReport(engine, model(5000))).exitCode, 2);

    // The handler takes some levels, and one repetition may take two.
    let depth = 200;
    while (depth > 0 && (await engine.diagnose(model(depth))).some((it) => it.severity === 'error'))
      depth -= 1;
    assert.ok(depth > 90, `only ${depth} repetitions are accepted`);
    assert.equal((await assertNativeReport(engine, model(depth))).exitCode, 1);
  });
}

engineTest(
  'a stack overflow is explained',
  async (engine) => {
    const source = modelWithHandler(NESTINGS.calls(190));
    assert.equal((await check(engine, source)).message, STACK_OVERFLOW);
    await assert.rejects(engine.diagnose(source), { message: STACK_OVERFLOW });
    await assertStillWorks(engine);
  },
  0.26,
);

engineTest('a search that fills the memory is inconclusive', async (engine) => {
  const { json, message } = await check(engine, hugeModel(5000));
  assert.equal(message, null);
  assert.equal(json!.checks[0]!.verdict, 'inconclusive');
  assert.match(json!.checks[0]!.reason!, /memory limit/);
});

engineTest('running out of memory in one step is explained', async (engine) => {
  const copies = `var row = [i for i in 0..50000]; var rows = [row]
    for i in 0..10000 { row[0] := i; rows.push(row) }
    x := rows.len()`;
  const report = await check(engine, COUNTER + modelWithHandler(copies));
  assert.equal(report.message, OUT_OF_MEMORY);
  assert.equal(report.sections[0]!.rows[0]!.verdict, 'violated');
  await assertStillWorks(engine);
});
