// What the page shows of searches and proofs.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { browser } from '../browser.mjs';
import { explored } from '../explored.mjs';
import { block, button, chartSteps, cursor, open, panel } from '../page.mjs';
import { NOT_INDUCTIVE, SHORTER_TICK, SWITCHES } from '../programs.mjs';

test('a search that was stopped has counts, and only lines without any are red', () => {
  const branches =
    'if at < n { lit.insert(at) } else { lit.clear() }\n      if at == n {\n        lit.remove(0)\n      }';
  const program = SWITCHES.replace('when at < n { lit.insert(at) }', `{\n      ${branches}\n    }`);
  return explored(browser, program, async (page, url) => {
    await page.goto(`${url}#check=1&steps=&tab=results`);
    await page.getByText('worlds per second').waitFor();
    await button(page, 'Stop').click();
    await button(page, 'Check again').waitFor();

    await open(page, 'Source');
    await page.getByText('That search is incomplete').waitFor();
    const lines = (selector) => panel(page, 'Source').locator(selector);
    assert.match(
      await lines('.line').filter({ hasText: 'lit.clear()' }).locator('.runs').innerText(),
      /^[1-9]/,
    );
    assert.deepEqual(
      (await lines('.never').allInnerTexts()).map((line) => line.trim()),
      ['lit.remove(0)'],
    );
  });
});

test('a run with a shorter tick opens with that tick', () =>
  explored(browser, SHORTER_TICK, async (page, url) => {
    await page.goto(`${url}#check=0&steps=&tab=results`);
    await button(page, 'Open the run (1 step)').click();
    await cursor(page, 1, 1);
    assert.equal((await chartSteps(page)).at(-1), 'Step 1: 1s passes');
    assert.match(await page.getByRole('banner').innerText(), /--clocks tick=1s/);
  }));

test('a violated proof has its instance and its run', () =>
  explored(browser, block('spec/src/tutorial.md'), async (page, url) => {
    await page.goto(`${url}#check=0&steps=&tab=proofs`);
    await button(page, 'Prove').click();
    await page.getByText('mutual_exclusion fails in a small instance with clients: 2').waitFor();
    assert.match(
      await page.locator('.counterexample pre').innerText(),
      /5 +duplicate Locked +Server → Client\[0]/,
    );
  }));

test('a failed induction begins with the invariant that a step breaks', () =>
  explored(browser, NOT_INDUCTIVE, async (page, url) => {
    await page.goto(`${url}#check=0&steps=&tab=proofs`);
    await button(page, 'Prove').click();
    await button(page, 'Prove again').waitFor();

    const [cause, effect] = await page.locator('.proofs > li').allInnerTexts();
    assert.match(cause, /^middle_is_zero inconclusive\s+Broken after input at Pipe, on input Shift\s+Before/);
    assert.match(cause, /Then this is false: Pipe\.middle == 0/);
    assert.equal(effect, 'last_is_zero inconclusive rests on middle_is_zero');
  }));
