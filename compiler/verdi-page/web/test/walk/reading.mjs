// Whether a run can be read: what is in view, and the words for its steps.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { browser, shots } from '../browser.mjs';
import { explored } from '../explored.mjs';
import {
  along,
  button,
  chartLabels,
  chartSteps,
  cursor,
  example,
  menu,
  panel,
  partsOf,
  recipe,
  take,
} from '../page.mjs';

const nextSteps = async (page) =>
  (await panel(page, 'Next steps').locator('.step > span').allInnerTexts()).map((text) =>
    text.replace(/\s+/g, ' ').trim(),
  );

/** Whether nothing covers or cuts the first line of a row of the chart. */
const isInView = (row) =>
  row
    .locator('.labels span')
    .first()
    .evaluate((label) => {
      const { left, top, bottom } = label.getBoundingClientRect();
      return [top + 1, bottom - 1].every((y) => label.contains(document.elementFromPoint(left + 4, y)));
    });

test('the race of two transactions', (t) =>
  explored(browser, recipe('database'), async (page, url) => {
    await t.test('is in view when the page opens', async () => {
      for (const [width, height] of [
        [1366, 650],
        [1280, 800],
      ]) {
        await page.setViewportSize({ width, height });
        await page.goto(url);
        await cursor(page, 16, 16);
        for (const name of [/^Step 9-10:/, /^Step 11-12:/, /^Step 15-16:/])
          assert.ok(await isInView(button(panel(page, 'Run'), name)), `${name} at ${width}×${height}`);
        if (shots) await page.screenshot({ path: `${shots}/race-${width}.png` });
      }
    });

    await t.test('has panels that the mouse and the keyboard resize', async () => {
      const width = async () => Math.round((await panel(page, 'Run').boundingBox()).width);
      const divider = page.getByRole('separator', { name: 'Size of the run' });
      const [before, { x, y }] = [await width(), await divider.boundingBox()];
      await page.mouse.move(x + 4, y + 50);
      await page.mouse.down();
      await page.mouse.move(x + 104, y + 50);
      await page.mouse.up();
      assert.ok(Math.abs((await width()) - before - 100) <= 2);

      await divider.press('ArrowLeft');
      await page.reload();
      await cursor(page, 16, 16);
      assert.ok(before < (await width()) && (await width()) < before + 50);
      await divider.dblclick();
      assert.equal(await width(), before);
    });

    await t.test('has an invariant that can be watched by its name', async () => {
      assert.deepEqual((await along(page, 'nothing_is_lost')).slice(-2), ['true', 'false']);
    });

    await t.test('shows no internal field that holds nothing', async () => {
      assert.equal(await button(panel(page, 'World'), /fields? with/).count(), 0);
      assert.doesNotMatch(await page.locator('.debugger').innerText(), /#|_busy|_orphans/);
      assert.doesNotMatch(await chartLabels(page, 'change'), /_lent/);
    });

    await t.test('names its transactions in the next steps as in the chart', async () => {
      await button(panel(page, 'Run'), /^Step 9-10:/).click();
      await cursor(page, 10, 16);
      assert.ok(
        (await nextSteps(page)).includes('deliver Commit(t1) from Request[0] to Db next in this run'),
      );
    });

    await t.test('keeps its changes in the other order', async () => {
      await button(page, 'Play the other order').click();
      await page.getByText('This run has the other order of the race.').waitFor();
      const changes = (await panel(page, 'Run').locator('.labels .change').allInnerTexts()).join(' ');
      assert.match(changes, /Db\.rows: map\[] → .*Request\[0]\.paid: 0 → 10/);
    });

    await t.test('has a menu that leaves the keys to the cursor', async () => {
      await menu(page).focus();
      await menu(page).selectOption({ index: 1 });
      await cursor(page, 0, 0);
      await page.keyboard.press('1');
      await cursor(page, 1, 1);
      for (const [key, at] of [
        ['ArrowLeft', 0],
        ['End', 1],
        ['Home', 0],
      ]) {
        await page.keyboard.press(key);
        await cursor(page, at, 1);
      }
      assert.equal(await menu(page).inputValue(), '1');
    });
  }));

test('a crash is noticed in words, its requests are told apart, and a settled invariant has a tree', () =>
  explored(browser, example('socket_bug'), async (page, url) => {
    const notice = 'Server notices that Client[0] has crashed';
    await page.goto(url);
    assert.deepEqual((await partsOf(page, 'catches_up')).slice(0, 2), [
      'settled = true',
      'forall c in Client: c.seen == Server.last = false',
    ]);
    assert.equal((await chartSteps(page))[3], `Step 3: ${notice}`);

    await button(panel(page, 'Run'), /^Step 2:/).click();
    await take(page, notice);
    await page.getByText(/^Step 3 of/).waitFor();
    assert.deepEqual((await nextSteps(page)).filter((text) => text.includes('Open')).sort(), [
      'deliver Open from Client[0] to Server sent at the start, before Client[0] crashed',
      'deliver Open from Client[0] to Server sent in step 2 next in this run',
    ]);
  }));

test('long times have large units, in the chart and in the next steps', () =>
  explored(browser, example('tombstones_bug'), async (page, url) => {
    await page.goto(url);
    assert.match(await chartLabels(page, 'note'), /\b2d pass/);
    await page.keyboard.press('Home');
    await page.getByText(/^Step 0 of/).waitFor();
    assert.match((await nextSteps(page)).join(), /\b\d+d pass/);
  }));
