// What the browser tests do on the page, and read from it.

import axe from 'axe-core';
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { root } from './explored.mjs';

export const example = (name) => readFileSync(join(root, `examples/${name}.verdi`), 'utf8');

/** The first program on a page of the repository. */
export const block = (page) => readFileSync(join(root, page), 'utf8').match(/```verdi.*\n([^]*?)```/)[1];

/** The program of a recipe in the book. */
export const recipe = (name) => block(`spec/src/recipes/${name}.md`);

export const panel = (page, name) => page.getByRole('region', { name, exact: true });

export const button = (within, name) => within.getByRole('button', { name, exact: typeof name === 'string' });

export const take = (page, step) => panel(page, 'Next steps').getByRole('button', { name: step }).click();

export const open = (page, view) => page.getByRole('link', { name: view }).click();

export const menu = (page) => page.getByLabel('Check', { exact: true });

/** The steps of the chart, in words. */
export const chartSteps = (page) => panel(page, 'Run').locator('.spoken').allTextContents();

/** Waits until the cursor is after step `at` of a run with `length` steps. */
export const cursor = (page, at, length) =>
  page.getByText(`Step ${at} of ${length}`, { exact: true }).waitFor();

/** The texts that are marked as removed and as added in the tables of the world. */
export async function marked(page) {
  const texts = (tag) => panel(page, 'World').locator(`table ${tag}`).allInnerTexts();
  return { removed: await texts('del'), added: await texts('ins') };
}

/** Steps from the end of a run to its start and back. The run must stay, and each world must look the same in both directions. */
export async function backAndForth(page, length) {
  const worlds = [];
  const look = async (at) => {
    await cursor(page, at, length);
    const [run, world] = [panel(page, 'Run'), await panel(page, 'World').innerText()];
    assert.equal(await run.getByRole('listitem').count(), length + 1);
    assert.equal(await run.locator('[aria-current] .number').innerText(), String(at));
    assert.equal(world, (worlds[at] ??= world));
  };
  for (let at = length; at > 0; at--) {
    await look(at);
    await button(page, 'Previous').click();
  }
  for (let at = 0; at < length; at++) {
    await look(at);
    await page.keyboard.press('ArrowRight');
  }
  await look(length);
}

/** The chart and the world are side by side, and nothing is outside the window. */
export async function assertFits(page) {
  const [run, world] = [await panel(page, 'Run').boundingBox(), await panel(page, 'World').boundingBox()];
  assert.ok(run.x + run.width <= world.x && run.y === world.y && run.height > 400);
  const overflow = await page.evaluate(() => [
    document.documentElement.scrollWidth - innerWidth,
    document.documentElement.scrollHeight - innerHeight,
  ]);
  assert.deepEqual(overflow, [0, 0]);
}

/** No label of the chart covers a line or another label, and neither the chart nor the world has to be scrolled sideways. */
export async function assertLegible(page) {
  const problems = await page.evaluate(() => {
    const boxes = (selector) =>
      [...document.querySelectorAll(selector)].map((it) => [it.textContent, it.getBoundingClientRect()]);
    const meet = (a, b) =>
      a.left < b.right && b.left < a.right && a.top + 0.5 < b.bottom && b.top + 0.5 < a.bottom;
    const covering = (texts, others) =>
      texts
        .filter(([, a]) => [...texts, ...others].some(([, b]) => a !== b && meet(a, b)))
        .map(([text]) => text);
    const wide = [...document.querySelectorAll('.chart .body, .world .body')].filter(
      (it) => it.scrollWidth > it.clientWidth,
    );
    return [
      ...covering(boxes('.labels span, .rows .number'), boxes('.rows svg path, .rows svg circle')),
      ...covering(boxes('.names span'), []),
      ...wide.map((it) => `${it.parentElement.ariaLabel} is too wide`),
    ];
  });
  assert.deepEqual(problems, []);
}

/** Types an expression, and returns its entry in the panel once that has a value or an error. */
export async function evaluate(page, text) {
  await page.getByLabel('Expression', { exact: true }).fill(text);
  await page.keyboard.press('Enter');
  const entry = panel(page, 'Properties').getByRole('group', { name: text, exact: true });
  await entry.locator('.history, [role=status]').waitFor();
  return entry;
}

/** The values of an expression in all worlds of the run. */
export async function along(page, text) {
  const squares = (await evaluate(page, text)).locator('.history button');
  const titles = await squares.evaluateAll((all) => all.map(({ title }) => title));
  return titles.map((title) => title.replace(/^.*?: /, '').replace(/^runtime error.*/, 'runtime error'));
}

/** The parts of a formula that are shown, each as `text = value`. */
export async function partsOf(page, name) {
  const equations = panel(page, 'Properties')
    .getByRole('group', { name: `Parts of ${name}` })
    .locator('.equation');
  await equations.first().waitFor();
  return equations.evaluateAll((all) =>
    all.map(({ children: [text, value] }) => `${text.textContent} = ${value.textContent}`),
  );
}

/** The labels of one kind in the chart of a counterexample, as one line. */
export async function chartLabels(page, kind) {
  await panel(page, 'Run').locator('.verdict').waitFor();
  const lines = await panel(page, 'Run').locator(`.labels .${kind}`).allInnerTexts();
  return lines.map((line) => line.trim()).join(' ');
}

/** Checks the current view with axe, and that it is not too wide for a small or a large window. */
export async function audit(page, name, shots) {
  await page.evaluate(axe.source);
  const { violations } = await page.evaluate(() => axe.run());
  assert.deepEqual(
    violations.flatMap(({ id, nodes }) => nodes.map((node) => `${id}: ${node.html}`)),
    [],
    name,
  );
  for (const width of [400, 1280]) {
    await page.setViewportSize({ width, height: 800 });
    await page.waitForFunction(() => document.documentElement.scrollWidth <= innerWidth);
    if (shots) await page.screenshot({ path: join(shots, `${name}-${width}.png`), fullPage: true });
  }
}
