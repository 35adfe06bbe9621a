// The page while its program changes.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { browser } from '../browser.mjs';
import { explored } from '../explored.mjs';
import { block, chartSteps, cursor, menu, panel, take } from '../page.mjs';
import { CALLS } from '../programs.mjs';

const LOCK = block('spec/src/tutorial.md').replace(/^check [^]*/m, '');

const lockCheck = (title, clients, network) =>
  `check "${title}" LockServ(clients: ${clients}) { under ${network}; bound input <= 3; bound packets <= 3 }\n`;

const chosen = (page) => menu(page).locator(':checked').innerText();

test('a result belongs to one check and one version of the program', () =>
  explored(browser, LOCK + lockCheck('calm', 2, 'async'), async (page, url, file) => {
    const verdict = page
      .getByRole('row', { name: /^mutual_exclusion/ })
      .getByRole('cell')
      .first();
    const worlds = page.getByText(/^In all \d+ worlds/);
    await page.goto(`${url}#check=0&tab=results`);
    await verdict.getByText('as expected').waitFor();
    const before = await worlds.innerText();

    writeFileSync(file, LOCK + lockCheck('rough', 2, 'busy') + lockCheck('calm', 3, 'async'));
    await page.waitForURL(/check=1/);
    await verdict.getByText('as expected').waitFor();
    assert.equal(await chosen(page), 'calm');
    assert.notEqual(await worlds.innerText(), before);

    await menu(page).selectOption({ label: 'rough' });
    await page.getByRole('banner').getByText('busy').waitFor();
    assert.match(await verdict.innerText(), /^violated unexpected/);
  }));

test('each entry of the history keeps its check and its steps', () =>
  explored(browser, LOCK + lockCheck('calm', 2, 'async'), async (page, url, file) => {
    const save = async (checks, shown) => {
      writeFileSync(file, LOCK + checks);
      await panel(page, 'Source').getByText(shown).waitFor();
    };
    await page.goto(`${url}#check=0&steps=`);
    await take(page, 'input Acquire at Client[0]');
    await take(page, 'deliver Lock');
    await cursor(page, 2, 2);
    const steps = await chartSteps(page);
    await page.keyboard.press('ArrowLeft');
    await cursor(page, 1, 2);

    await save(lockCheck('rough', 2, 'busy') + lockCheck('calm', 3, 'async'), 'clients: 3)');
    await page.waitForURL(/check=1&steps=0\.6&at=1/);
    await page.goBack();
    await cursor(page, 2, 2);
    assert.deepEqual([await chosen(page), await chartSteps(page)], ['calm', steps]);

    // The entries also know their steps after a reload.
    await save(lockCheck('calm', 2, 'async').replace('input <= 3', 'deliver <= 0'), 'deliver <= 0');
    await page.getByText('step 2 is no longer possible').waitFor();
    await page.reload();
    await cursor(page, 1, 1);
    await page.goForward();
    await page.getByText('step 2 is no longer possible').waitFor();
    assert.deepEqual(await chartSteps(page), steps.slice(0, 2));
  }));

test('the page reloads if another server takes its address', () =>
  explored(browser, LOCK + lockCheck('rough', 2, 'busy'), async (page, url, file, restart) => {
    await page.goto(`${url}#check=0&steps=0.0`);
    await cursor(page, 2, 2);

    // While no server listens, the browser would log each question as an error.
    const [asked, restarted] = [Promise.withResolvers(), Promise.withResolvers()];
    await page.route('**/api/state', (route) => {
      asked.resolve();
      return restarted.promise.then(() => route.continue());
    });
    await asked.promise;
    const other = file.replace('program', 'other');
    writeFileSync(other, CALLS);
    await restart(other);

    await Promise.all([page.waitForEvent('load'), page.keyboard.press('ArrowLeft')]);
    restarted.resolve();
    await panel(page, 'Run').getByText('nothing_is_lost fails').waitFor();
    assert.equal(await chosen(page), 'both additions count');
  }));
