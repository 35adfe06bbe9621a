// Walks through the lock server in a browser, from the start to the violation, and checks the test that the page writes.
//
// Usage: npm run walk [-- FOLDER]   with Chromium on the path, or in the variable CHROMIUM, and `verdic` built.
// Screenshots are written to FOLDER.

import axe from 'axe-core';
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFileSync, copyFileSync, mkdirSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { explored, root, verdic } from './explored.mjs';

const shots = process.argv[2];

const file = join(mkdtempSync(join(tmpdir(), 'verdi-')), 'lock_server.verdi');
copyFileSync(join(root, 'examples/lock_server.verdi'), file);

const VIEWS = ['Explore', 'Results', 'Source', 'Fault ladder', 'Proofs'];

const RUN = [
  'input Acquire at Client[0]',
  'input Acquire at Client[1]',
  'deliver Lock from Client[0] to Server',
  'deliver Lock from Client[1] to Server',
  'duplicate Locked from Server to Client[0]',
  'deliver Locked from Server to Client[0]',
  'input Release at Client[0]',
  'deliver Locked from Server to Client[0]',
  'deliver Unlock from Client[0] to Server',
  'deliver Locked from Server to Client[1]',
];

/** Opens a view, with the results of the work that it offers. */
async function open(page, view) {
  await page.getByRole('link', { name: view }).click();
  await page.getByRole('main').locator('*').first().waitFor();
  const start = page.getByRole('button', { name: /^(Climb the ladder|Prove)$/ });
  if (await start.count()) await start.click();
  await page.waitForTimeout(700);
}

await explored(file, async (browser, url) => {
  const page = await browser.newPage({ viewport: { width: 1280, height: 900 } });
  page.setDefaultTimeout(5000);
  const problems = [];
  page.on('pageerror', (error) => problems.push(String(error)));
  page.on('console', (message) => message.type() === 'error' && problems.push(message.text()));
  await page.goto(url);

  // The page opens at the end of the counterexample. The first world has an address of its own.
  const properties = page.getByRole('region', { name: 'Properties' });
  await properties.getByText('mutual_exclusion fails').waitFor();
  assert.equal(await page.getByLabel('Check', { exact: true }).locator(':checked').innerText(), 'a duplicated Locked breaks it');
  await page.getByRole('button', { name: 'Start again' }).click();
  await page.reload();
  await page.getByRole('region', { name: 'Possible steps' }).waitFor();
  assert.match(page.url(), /&steps=$/);

  for (const [at, step] of RUN.entries()) {
    await page.getByRole('region', { name: 'Possible steps' }).getByRole('button', { name: step }).click();
    await page.getByRole('region', { name: 'Run', exact: true }).getByRole('button', { name: `Step ${at + 1}:` }).waitFor();
  }
  await properties.getByText('mutual_exclusion fails').waitFor();
  assert.match(await properties.innerText(), /Client\[0\]\.held = true/);

  const world = page.url();
  await page.goBack();
  await properties.getByText('mutual_exclusion fails').waitFor({ state: 'detached' });
  await page.goForward();
  await properties.getByText('mutual_exclusion fails').waitFor();
  await page.reload();
  await properties.getByText('mutual_exclusion fails').waitFor();
  assert.equal(page.url(), world);

  // Another order of the inputs gives the steps other numbers.
  const source = readFileSync(file, 'utf8');
  writeFileSync(file, source.replace('input Acquire | Release', 'input Release | Acquire'));
  await page.waitForURL((now) => String(now) !== world);
  await properties.getByText('mutual_exclusion fails').waitFor();
  assert.equal(await page.getByRole('status').filter({ hasText: 'not possible' }).count(), 0);
  writeFileSync(file, source);
  await page.waitForURL(world);

  // Keys that come before the answer to the last one take no wrong step.
  const hasty = await browser.newPage();
  await hasty.goto(`${url}#check=0&steps=`);
  await hasty.getByRole('region', { name: 'Possible steps' }).waitFor();
  for (const key of '131212311213') await hasty.keyboard.press(key);
  await hasty.waitForTimeout(500);
  assert.equal(await hasty.getByRole('alert').count(), 0);
  await hasty.close();

  await page.getByRole('button', { name: 'Write a test' }).click();
  const text = await page.getByRole('dialog').locator('pre').innerText();
  assert.match(text, /expect !\(forall a in Client/);
  appendFileSync(file, `\n${text}`);
  const report = execFileSync(verdic, ['check', file], { encoding: 'utf8' });
  assert.match(report, /test {2}"mutual_exclusion fails" {2}✓ passed/);
  await page.getByRole('button', { name: 'Close' }).click();

  // The search finds a run of the same length, which can be walked.
  await page.getByRole('link', { name: 'Results' }).click();
  await page.getByRole('button', { name: 'Check' }).click();
  await page.getByRole('button', { name: 'Walk through 10 steps' }).click();
  await properties.getByText('mutual_exclusion fails').waitFor();

  // People who use a screen reader or see little can use every view. The page's own policy would block the script that tests this.
  for (const colorScheme of ['light', 'dark']) {
    const context = await browser.newContext({ bypassCSP: true, colorScheme });
    const visitor = await context.newPage();
    await visitor.goto(world);
    for (const tab of VIEWS) {
      await open(visitor, tab);
      await visitor.evaluate(axe.source);
      const { violations } = await visitor.evaluate(() => axe.run());
      const found = violations.flatMap(({ id, nodes }) => nodes.map((node) => `${id}: ${node.html}`));
      assert.deepEqual(found, [], `${tab}, ${colorScheme}`);
    }
    await context.close();
  }

  if (shots) {
    mkdirSync(shots, { recursive: true });
    for (const colorScheme of ['light', 'dark']) {
      await page.emulateMedia({ colorScheme });
      for (const width of [400, 1280, 2000]) {
        await page.setViewportSize({ width, height: 900 });
        for (const tab of VIEWS) {
          await open(page, tab);
          const name = `${tab.toLowerCase().replace(' ', '-')}-${width}-${colorScheme}.png`;
          await page.screenshot({ path: join(shots, name), fullPage: tab !== 'Source' });
          const wide = await page.evaluate(() => document.documentElement.scrollWidth - innerWidth);
          assert.ok(wide <= 0, `${name}: the page is ${wide} pixels too wide`);
        }
      }
    }
  }
  assert.deepEqual(problems, []);
  console.log(`walked ${RUN.length} steps to the violation, and its test passes`);
});
