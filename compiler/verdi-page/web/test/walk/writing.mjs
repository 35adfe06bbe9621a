// The dialog "Write a test". `tests/all/page/written_tests.rs` checks the tests of all shipped runs.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { browser } from '../browser.mjs';
import { explored, verdic } from '../explored.mjs';
import { button, example, panel, recipe } from '../page.mjs';
import { STALE_READ } from '../programs.mjs';

/** Presses the button on the run that the page opens with, and returns the dialog. */
async function write(page, url) {
  await page.goto(url);
  await panel(page, 'Run').locator('.verdict').waitFor();
  await button(page, 'Write a test').click();
  return page.getByRole('dialog');
}

test('a counterexample becomes a test that passes', async () => {
  const cases = [
    [example('saga_bug'), /deliver Undo from [^]*expect !nothing_if_cancelled/],
    [example('counter_primary_backup_bug'), /expect !told_is_counted/],
    [example('socket_bug'), /deliver Open .* choosing alternative\(2\)[^]*expect !catches_up/],
    [STALE_READ, /input Read at Backup.*\n}/],
  ];
  for (const [program, expected] of cases) {
    await explored(browser, program, async (page, url, file) => {
      const text = await (await write(page, url)).locator('pre').innerText();
      assert.match(text, expected);

      const copy = file.replace('program', 'copy');
      writeFileSync(copy, `${program}\n${text}`);
      assert.match(execFileSync(verdic, ['run', '--tests', copy], { encoding: 'utf8' }), /passed/);
    });
  }
});

test('the dialog shows the test for its expectation, or why there is none', () =>
  explored(browser, recipe('cache'), async (page, url) => {
    const dialog = await write(page, url);
    await dialog.getByText('expect !fresh').waitFor();
    await dialog.getByRole('combobox').selectOption({ label: 'only that the steps are possible' });
    assert.doesNotMatch(await dialog.locator('pre').innerText(), /expect/);

    // An answer that is no JSON fails in the page, and is not logged as a refusal would be.
    await page.route('**/api/test', (route) => route.fulfill({ body: '?' }));
    await dialog.getByRole('combobox').selectOption('fresh');
    await dialog.getByRole('alert').waitFor();
    assert.equal(await dialog.locator('pre').count(), 0);
    assert.ok(await button(dialog, 'Copy').isDisabled());
  }));
