// Uses the page in a browser.
//
// Usage: npm run walk [-- FOLDER]   with Chromium on the path, or in the variable CHROMIUM, and `verdic` built, or in the variable VERDIC.
// Screenshots are written to FOLDER. With the variable VERDI_LONG, the slowest tests run too.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFileSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { browser, isLong, shots } from './browser.mjs';
import { explored, root, saved, verdic } from './explored.mjs';
import {
  along,
  assertFits,
  assertLegible,
  audit,
  backAndForth,
  button,
  chartLabels,
  cursor,
  evaluate,
  example,
  marked,
  open,
  panel,
  partsOf,
  recipe,
  take,
} from './page.mjs';
import {
  CALLS,
  LARGE,
  MAP,
  ODD_REQUEST,
  ODD_STRING,
  RETRIES,
  REVERSING,
  SAYS_ODD_STRING,
  SELF_LOCK,
  STALE_READ,
} from './programs.mjs';
import './walk/jobs.mjs';
import './walk/reading.mjs';
import './walk/saving.mjs';
import './walk/writing.mjs';

const LOCK_SERVER = example('lock_server');

const LONG = { skip: !isLong && 'long' };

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

const fails = (page) => panel(page, 'Properties').getByText('mutual_exclusion fails');

for (const [form, opened] of Object.entries(isLong ? { served: explored, saved } : { served: explored })) {
  test(`${form}: the page opens on the counterexample, and the cursor keeps the run`, () =>
    opened(browser, LOCK_SERVER, async (page, url) => {
      await page.goto(url);
      await fails(page).waitFor();
      assert.deepEqual(await partsOf(page, 'mutual_exclusion'), [
        'a.held && b.held ==> a == b = false',
        'a.held && b.held = true',
        'a.held = true',
        'b.held = true',
        'a == b = false',
      ]);
      await assertFits(page);
      assert.equal(await panel(page, 'Wire').count(), 0);
      await backAndForth(page, 10);
      assert.deepEqual(await along(page, 'count(c in Client if c.held)'), [...'00000010112']);

      await button(panel(page, 'Run'), /^Step 4:/).click();
      await cursor(page, 4, 10);
      assert.deepEqual(await marked(page), { removed: [], added: ['Client[1]'] });
      assert.match(
        await panel(page, 'Source').locator('.handler').innerText(),
        /^\s*on message Lock [^]*queue\.push\(c\)\s*}$/,
      );
      await page.reload();
      await cursor(page, 4, 10);
      assert.equal(
        await (await evaluate(page, 'Server.queue')).locator('.result').innerText(),
        '[Client[0], Client[1]]',
      );
    }));

  test(`${form}: a counterexample of Raft has whole labels, and its replicas share a table`, () =>
    opened(browser, example('kv_raft_bug'), async (page, url) => {
      await page.goto(url);
      await panel(page, 'Run').getByText('election_safety fails').waitFor();
      await assertFits(page);
      await backAndForth(page, 8);
      const table = panel(page, 'World').getByRole('table').first();
      assert.deepEqual(await table.getByRole('columnheader').allInnerTexts(), [
        'Replica[0]',
        'Replica[1]',
        'Replica[2]',
      ]);
      assert.match(await table.getByRole('row', { name: /^role/ }).innerText(), /Candidate Leader/);
      const label = await button(panel(page, 'Run'), /^Step 3:/)
        .locator('.labels')
        .innerText();
      assert.equal(
        label.replace(/\s+/g, ' '),
        'RequestVote(term: 1, last: Position(index: 0, term: 0), pre: false) Replica[0] → Replica[2]',
      );
      assert.equal(await panel(page, 'Run').locator('.flight.delivered').count(), 4);
      assert.match(await panel(page, 'Source').locator('.handler').innerText(), /^\s*on message Vote/);
      assert.deepEqual((await along(page, 'count(r in Replica if 1 in r.led)')).slice(-2), ['1', '2']);
    }));

  test(`${form}: a liveness counterexample shows its loop, and which steps are fair`, () =>
    opened(browser, example('lock_server_live_bug'), async (page, url) => {
      await page.goto(url);
      await page.getByText('steps 5 to 9 repeat forever').waitFor();
      assert.deepEqual(await panel(page, 'Run').locator('.repeats .number').allInnerTexts(), [
        '5',
        '6',
        '7',
        '8',
        '9',
      ]);
      assert.deepEqual(await panel(page, 'Run').locator('li:has(.fair) .number').allInnerTexts(), [
        '5',
        '6',
        '8',
        '9',
      ]);
      assert.match(
        await panel(page, 'Properties').locator('.why').innerText(),
        /c\.waits\s+true\s+c\.held\s+false/,
      );
      await backAndForth(page, 9);
      await button(page, 'Next').click();
      await cursor(page, 5, 9);
      await button(
        panel(page, 'Properties').getByRole('listitem').filter({ hasText: 'fair: timeout' }),
        'step 6',
      ).click();
      await cursor(page, 6, 9);
      assert.equal((await along(page, 'exists c in Client: c.waits')).at(-1), 'true');
    }));

  test(`${form}: steps have the numbers of the report if the nodes choose how to start, and calls are named by their lines`, () =>
    opened(browser, CALLS, async (page, url) => {
      await page.goto(url);
      await cursor(page, 8, 8);
      assert.equal(await panel(page, 'Run').locator('[aria-current] .number').innerText(), '7-8');
      assert.match(
        (await panel(page, 'Run').locator('[aria-current] .event').allInnerTexts()).join(' '),
        /^Worker\[1] line 13:\s+Db\.Write\(1\)\s+→\s+done$/,
      );
      assert.match(
        await panel(page, 'Source').locator('.handler').innerText(),
        /^\s*await Db\.Write\(value \+ 1\)$/,
      );
      assert.equal((await along(page, 'Db.value')).length, 9);
      await button(page, 'Previous').click();
      await cursor(page, 7, 8);
      assert.equal(await panel(page, 'Run').locator('[aria-current] .number').innerText(), '7');
      await button(panel(page, 'Run'), /^Step 0: start with Db.value = 0/).click();
      await cursor(page, 0, 8);
      await button(page, 'Previous').click();
      await page.getByText('Before the start', { exact: true }).waitFor();
    }));

  test(`${form}: a deadlock says who waits for what, and the database shows its locks`, () =>
    opened(browser, SELF_LOCK, async (page, url) => {
      await page.goto(url);
      assert.match(
        await page.getByRole('group', { name: 'Who waits for what' }).innerText(),
        /^start at App waits forever at line 10: await Db\.Write\(inner, "a", 2\)\s+Db holds Write\(t2, "a", 2\) back/,
      );
      assert.match(await panel(page, 'Run').innerText(), /t1 is Transaction\(client: App, connection: 0\)/);
      await button(panel(page, 'Run'), /^Step 3-4: App line 8: Db\.Write\(t1, "a", 1\) → true/).click();
      await cursor(page, 4, 7);
      assert.match(await panel(page, 'World').innerText(), /t1: Open\([^]*locks: map\["a": ForNoKeyUpdate]/);
    }));

  test(`${form}: packets that never arrive are still in flight`, async () => {
    for (const name of ['kv_raft_bug', 'two_phase_commit_bug']) {
      await opened(browser, example(name), async (page, url) => {
        await page.goto(url);
        assert.match(await chartLabels(page, 'note'), /still in flight: \w+.* to \w+/);
      });
    }
  });

  test(`${form}: the chart shows the changes that the failing property reads`, async () => {
    const cases = [
      [recipe('database'), /Db\.rows: map\[] → map\["wallet": 10]/, /\(absent\)/],
      [LOCK_SERVER, /Client\[1]\.held: false → true/, /Server\.queue/],
      [example('lock_server_live_bug'), /\.waits: false → true/, /Server\./],
    ];
    for (const [program, read, unread] of cases) {
      await opened(browser, program, async (page, url) => {
        await page.goto(url);
        assert.match(await chartLabels(page, 'change'), read);
        assert.doesNotMatch(await chartLabels(page, 'change'), unread);
        await page.getByLabel('All changes').check();
        assert.match(await chartLabels(page, 'change'), unread);
      });
    }
  });

  test(`${form}: threads have lanes, and a deadlock shows who took which lock`, async () => {
    const names = (page) => page.locator('.names span').allInnerTexts();
    await opened(browser, recipe('threads'), async (page, url) => {
      await page.goto(url);
      assert.equal(
        await chartLabels(page, 'change'),
        'Process.locked: set[] → set[0] Process.locked: set[0] → set[0, 1]',
      );
      assert.deepEqual(await names(page), ['Process', 'Transfer(0)', 'Transfer(1)']);
      const [first, second, ...rest] = await page
        .locator('.rows circle')
        .evaluateAll((all) => all.map(({ cx }) => cx.baseVal.value));
      assert.ok(first < second);
      assert.deepEqual(rest, [first, second]);
    });
    await opened(browser, example('threads_bug'), async (page, url) => {
      await page.goto(url);
      await panel(page, 'Run').locator('.verdict').waitFor();
      assert.deepEqual(await names(page), ['Server', 'Process', 'Request', '2nd Request']);
    });
  });

  test(`${form}: labels cover nothing, in a wide window and in a narrow one`, async () => {
    for (const program of [
      recipe('database'),
      recipe('lease'),
      recipe('threads'),
      SELF_LOCK,
      example('kv_raft_bug'),
    ]) {
      await opened(browser, program, async (page, url) => {
        await page.goto(url);
        await panel(page, 'Run').locator('.verdict').waitFor();
        for (const width of [1280, 400]) {
          await page.setViewportSize({ width, height: 800 });
          await page.waitForFunction(() => {
            const [body, rows] = ['.chart .body', '.rows'].map((it) => document.querySelector(it));
            return body.clientWidth === rows.clientWidth;
          });
          await assertLegible(page);
        }
      });
    }
  });

  test(`${form}: the invariants of the recipes can be typed`, async () => {
    const invariants = {
      database: 'Db.rows.get("wallet", 0) >= sum(r.paid for r in Request)',
      lease: 'count(w in Worker if holds_lock(w)) <= 1',
    };
    for (const [name, text] of Object.entries(invariants)) {
      await opened(browser, recipe(name), async (page, url) => {
        await page.goto(url);
        await panel(page, 'Run').locator('.verdict').waitFor();
        assert.deepEqual((await along(page, text)).slice(-2), ['true', 'false']);
      });
    }
  });

  test(`${form}: a string cannot reverse the text around it`, () =>
    opened(browser, REVERSING, async (page, url) => {
      await page.goto(url);
      await cursor(page, 1, 1);
      assert.deepEqual((await marked(page)).added, ['"abc\\u{202e}def"']);
      assert.ok(!(await page.locator('#app').innerText()).includes('\u202e'));
    }));

  test(`${form}: the source follows the cursor into the library`, () =>
    opened(browser, example('bank_layers_bug'), async (page, url) => {
      await page.goto(url);
      await panel(page, 'Source')
        .locator('.head')
        .getByText(/^(?!program)\w+\.verdi:\d+$/)
        .waitFor();
      assert.match(await panel(page, 'Source').locator('.handler').innerText(), /^\s*on message /);
    }));

  test(`${form}: a string is shown as it is`, () =>
    opened(browser, SAYS_ODD_STRING, async (page, url) => {
      await page.goto(url);
      await cursor(page, 1, 1);
      assert.deepEqual((await marked(page)).added, [ODD_STRING]);
      assert.equal(await page.locator('.formula .result').innerText(), ODD_STRING);
      assert.equal(await page.getByText('it read').innerText(), `it read A.said = ${ODD_STRING}`);
    }));

  test(`${form}: a stale read is explained with its values`, () =>
    opened(browser, STALE_READ, async (page, url) => {
      await page.goto(url);
      await cursor(page, 2, 2);
      assert.match(
        await panel(page, 'Run').innerText(),
        /input Write\(value: 1\)[^]*output Value\(value: 0\)/,
      );
      assert.match(
        await panel(page, 'Properties').locator('.why').innerText(),
        /Write\(value: 1\)[^]*Value\(value: 0\)/,
      );
    }));
}

test('the source takes most of the room of the next steps if there are none', async () => {
  for (const name of ['database', 'threads']) {
    await explored(browser, recipe(name), async (page, url) => {
      const box = (name) => panel(page, name).boundingBox();
      await page.goto(url);
      await panel(page, 'Next steps').getByText('No step is possible here.').waitFor();
      const [run, source] = [await box('Run'), await box('Source')];
      await assertFits(page);

      await button(page, 'Previous').click();
      await button(panel(page, 'Next steps'), /next in this run/).waitFor();
      assert.deepEqual(await box('Run'), run);
      assert.ok((await box('Source')).width < source.width - 100);
    });
  }
});

test('another step branches the run, and the history of the browser undoes that', () =>
  explored(browser, LOCK_SERVER, async (page, url) => {
    await page.goto(url);
    await fails(page).waitFor();
    assert.equal(
      await page.getByLabel('Check', { exact: true }).locator(':checked').innerText(),
      'a duplicated Locked breaks it',
    );
    await button(panel(page, 'Run'), /^Step 4:/).click();
    await cursor(page, 4, 10);

    // The run's own step keeps it, another step branches, and the browser's history undoes both.
    await take(page, RUN[4]);
    await cursor(page, 5, 10);
    await take(page, 'input Acquire at Client[1]');
    await cursor(page, 6, 6);
    for (const at of [5, 4, 10]) {
      await page.goBack();
      await cursor(page, at, 10);
    }
    await page.goForward();
    await cursor(page, 4, 10);

    // Keys that come before the answer to the last one are not lost.
    for (const key of ['Home', 'ArrowLeft', 'ArrowRight', 'ArrowRight', 'ArrowRight'])
      await page.keyboard.press(key);
    await cursor(page, 3, 10);
  }));

test('a run can be built by hand, survives a change of the program, and becomes a test', () =>
  explored(browser, LOCK_SERVER, async (page, url, file) => {
    await page.goto(`${url}#check=2&steps=`);
    for (const [at, step] of RUN.entries()) {
      await take(page, step);
      await cursor(page, at + 1, at + 1);
    }
    await fails(page).waitFor();

    // Another order of the inputs gives the steps other numbers.
    await page.keyboard.press('ArrowLeft');
    await cursor(page, 9, 10);
    const address = page.url();
    let answer;
    const answered = new Promise((resolve) => (answer = resolve));
    await page.route('**/api/walk', (route) => answered.then(() => route.continue()));
    writeFileSync(file, LOCK_SERVER.replace('input Acquire | Release', 'input Release | Acquire'));
    await page.waitForURL((now) => String(now) !== address);
    await panel(page, 'Source').getByText('input Release | Acquire').waitFor();
    // Until the new run arrives, the page shows the old one, whose numbers must not be used.
    const rewritten = page.url();
    await page.keyboard.press('1');
    assert.equal(page.url(), rewritten);
    assert.ok(await button(page, 'Write a test').isDisabled());
    answer();
    await cursor(page, 9, 10);
    assert.equal(await page.getByText('no longer possible').count(), 0);

    await button(page, 'Write a test').click();
    const text = await page.getByRole('dialog').locator('pre').innerText();
    assert.match(text, /expect !mutual_exclusion/);
    appendFileSync(file, `\n${text}`);
    assert.match(
      execFileSync(verdic, ['check', file], { encoding: 'utf8' }),
      /test {2}"mutual_exclusion fails" {2}✓ passed/,
    );
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    await panel(page, 'Source').getByText('test "mutual_exclusion fails"').waitFor();
    await page.locator('.exports > button:enabled').first().waitFor();
    await partsOf(page, 'mutual_exclusion');

    writeFileSync(file, LOCK_SERVER.replaceAll('bound duplicate <= 1', 'bound duplicate <= 0'));
    await page.getByText('step 5 is no longer possible').waitFor();
    await cursor(page, 4, 4);

    // Keys that come before the answer to the last one take no wrong step.
    await page.keyboard.press('Home');
    for (const key of '131212311213') await page.keyboard.press(key);
    await page.waitForTimeout(500);
    assert.equal(await page.getByRole('alert').count(), 0);
  }));

test('a loop belongs to its run and its check', () =>
  explored(browser, example('lock_server_live_bug'), async (page, url) => {
    const loop = page.getByText('steps 5 to 9 repeat forever');
    await page.goto(url);
    await loop.waitFor();
    await page.keyboard.press('Home');
    await take(page, 'input Acquire at Client[1]');
    await loop.waitFor({ state: 'detached' });
    await page.goBack();
    await loop.waitFor();

    // Another check opens on its own counterexample, if it has one.
    await page.getByLabel('Check', { exact: true }).selectOption({ label: 'it is still safe' });
    await cursor(page, 0, 0);
    await page.getByLabel('Check', { exact: true }).selectOption({ label: 'one may wait forever' });
    await loop.waitFor();
  }));

test('a cell of the ladder leads to its run, under its network', () =>
  explored(browser, LOCK_SERVER, async (page, url) => {
    await page.goto(`${url}#check=0&tab=ladder`);
    await button(page, 'Run the ladder').click();
    await button(page, /mutual_exclusion under busy/).click();
    await fails(page).waitFor();
    assert.match(await page.getByRole('banner').innerText(), /under busy with drop <= 1, duplicate <= 1/);
    await page.reload();
    await button(panel(page, 'Run'), /: duplicate Locked/).click();
    assert.equal((await along(page, 'Client[0].held && Client[1].held')).at(-1), 'true');
    await open(page, 'Back to the check');
    await cursor(page, 0, 0);
    assert.match(await page.getByRole('banner').innerText(), /under async/);
  }));

test('the server evaluates what a property can say, and explains mistakes', () =>
  explored(browser, LOCK_SERVER, async (page, url) => {
    await page.goto(url);
    await fails(page).waitFor();
    assert.deepEqual(await along(page, 'count(p in packets if p.body is Locked)'), [...'00011211010']);
    assert.deepEqual(await along(page, 'count(e in trace if e is Event.Output(..))'), [...'00000011223']);
    assert.match(await (await evaluate(page, 'Client[0].hold')).innerText(), /did you mean `held`\?/);
    await button(page, 'Edit Client[0].hold').click();
    assert.equal(await page.getByLabel('Expression', { exact: true }).inputValue(), 'Client[0].hold');
    await page.reload();
    await button(page, 'Remove count(p in packets if p.body is Locked)').click();
    assert.equal(await button(page, /^Remove/).count(), 1);
  }));

const EXPRESSIONS = {
  lock_server: [
    'Server.queue[0]',
    'Server.queue == [Client[0], Client[1]] || Client[1] not in Server.queue',
    'forall a in Client, b in Client: a.held && b.held ==> a == b',
    '[c for c in Client if !c.held]',
    '-Server.queue.len() * 2 - 1 - 1',
  ],
  kv_raft_bug: [
    'sum(r.term for r in Replica if r.role != Follower)',
    'exists r in Replica: r.role == Leader && !r.log.is_empty()',
    'Replica[0].log[0].term',
    '1 in Replica[0].led',
    '[r.led.get(1) for r in Replica]',
    'Replica[0].led.get(1).or(7) + Replica[1].led.get(1, 9)',
  ],
  leader_lease_bug: [
    '[(n.index, n.now + 500ms) for n in Node]',
    'forall a in Node, b in Node: a.now - b.now < 1s',
  ],
  bank_layers_bug: ['[b.balance for b in Branch]'],
};

test('a saved page and the server agree on the values of expressions', LONG, async () => {
  for (const [name, expressions] of Object.entries(EXPRESSIONS)) {
    const values = async (page, url) => {
      await page.goto(url);
      await panel(page, 'Run').locator('.verdict').waitFor();
      const found = [];
      for (const text of expressions) found.push(await along(page, text));
      return found;
    };
    let expected;
    await explored(browser, example(name), async (page, url) => (expected = await values(page, url)));
    assert.ok(expected.every((worlds) => worlds.length > 1));
    await saved(browser, example(name), async (page, url) =>
      assert.deepEqual(await values(page, url), expected),
    );
  }
});

test('a run of the ladder can be saved, and a saved page refuses what it cannot evaluate', () =>
  saved(
    browser,
    LOCK_SERVER,
    async (page, url) => {
      await page.goto(url);
      await fails(page).waitFor();
      assert.match(await page.getByRole('banner').innerText(), /under busy with/);
      assert.match(
        await (await evaluate(page, 'trace.len()')).innerText(),
        /verdic explore evaluates any expression/,
      );
    },
    { flags: ['--ladder', '--check', LOCK_SERVER.match(/^check "(.*?)"/m)[1]] },
  ));

test('changes are marked inside a large value, and a runtime error ends the run', () =>
  explored(browser, MAP, async (page, url) => {
    await page.goto(url);
    await panel(page, 'World').getByText('The run ends in a runtime error').waitFor();
    await backAndForth(page, 3);
    await button(panel(page, 'Run'), /^Step 1:/).click();
    await cursor(page, 1, 3);
    assert.deepEqual(await marked(page), { removed: ['2000'], added: ['2001', '20: 0'] });
    await button(panel(page, 'World'), /13 items/).click();
    assert.deepEqual(await marked(page), { removed: [], added: [] });
    await page.keyboard.press('ArrowRight');
    await cursor(page, 2, 3);
    assert.deepEqual(await marked(page), { removed: ['2001'], added: ['2002'] });
  }));

test('a program with errors opens on its counterexample once it is fixed', () =>
  explored(browser, LOCK_SERVER.replace('held := true', 'held := tru'), async (page, url, file) => {
    await page.goto(url);
    await page.getByRole('alert').getByText('there is no `tru`').waitFor();
    writeFileSync(file, LOCK_SERVER);
    await fails(page).waitFor();
  }));

test('large worlds and long runs can be explored', LONG, () =>
  explored(browser, LARGE, async (page, url) => {
    await page.goto(`${url}#check=1&tab=results`);
    await button(page, 'Open the run (400 steps)').click();
    await cursor(page, 400, 400);
    await page.keyboard.press('ArrowLeft');
    await cursor(page, 399, 400);
    await assertFits(page);
    await page.goto(`${url}#check=0&steps=`);
    for (const at of [0, 1, 2]) {
      await cursor(page, at, at);
      await page.keyboard.press('1');
    }
    await cursor(page, 3, 3);
  }),
);

test('a run of a real program shows the wire at each step, and ends with both sides', () =>
  saved(
    browser,
    RETRIES,
    async (page, url) => {
      const seen = () => panel(page, 'Wire').locator('dd').allInnerTexts();
      const difference = page.getByRole('group', { name: 'Difference' });
      await page.goto(url);
      await cursor(page, 3, 3);
      const [model, program] = await difference.locator('dd').allInnerTexts();
      assert.equal(model, 'Shop outputs Failed');
      assert.ok(program.includes(ODD_REQUEST), program);
      assert.deepEqual(await seen(), ['the connection is reset', program]);

      // Step 2 ends the sleep, which the program does by itself.
      for (const at of [2, 1]) {
        await button(page, 'Previous').click();
        await cursor(page, at, 3);
        const [input, request] = await seen();
        assert.equal(input, '→ Shop: POST /buy');
        assert.ok(request.includes(ODD_REQUEST), request);
      }
      for (const colorScheme of ['light', 'dark']) {
        await page.emulateMedia({ colorScheme });
        await audit(page, `drive-${colorScheme}`, shots);
      }
      for (const part of [difference, panel(page, 'Wire').locator('.body')])
        assert.ok(await part.evaluate((it) => it.scrollWidth <= it.clientWidth));
    },
    { command: 'drive', bypassCSP: true },
  ));

test('a race that a real program confirms has its requests and answers at their steps', () => {
  const model = example('drive/buyer').replace('node buyer.mjs', `node ${root}examples/drive/buyer.mjs`);
  const visit = async (page, url) => {
    const seen = async () => (await panel(page, 'Wire').locator('dd').allInnerTexts()).join('\n');
    await page.goto(url);
    await page.getByRole('group', { name: 'Difference' }).getByText('confirmed', { exact: true }).waitFor();
    await assertFits(page);
    if (shots) await page.screenshot({ path: `${shots}/wire.png` });

    await button(panel(page, 'Run'), /: Buyer\[0] line \d+: Db\.Read/).click();
    await panel(page, 'Wire').getByText('Read').first().waitFor();
    assert.match(await seen(), /200 1/);
    await page.keyboard.press('End');
    await panel(page, 'Wire').getByText('Take').first().waitFor();
    assert.doesNotMatch(await seen(), /GET \/stock/);
  };
  return saved(browser, model, visit, {
    command: 'drive',
    flags: ['--check', 'a race'],
  });
});

const JOBS = [
  { view: 'Results', start: 'Check' },
  { view: 'Fault ladder', start: 'Run the ladder' },
  { view: 'Proofs', start: 'Prove' },
];

test('every view is accessible and fits the window', async () => {
  const inBothSchemes = async (page, name) => {
    for (const colorScheme of ['light', 'dark']) {
      await page.emulateMedia({ colorScheme });
      await audit(page, `${name}-${colorScheme}`, shots);
    }
  };
  // The page's own policy would block axe.
  const options = { bypassCSP: true };
  const views = async (page, url) => {
    await page.goto(url);
    await fails(page).waitFor();
    await evaluate(page, 'Server.queue');
    await inBothSchemes(page, 'explore');
    for (const { view, start } of JOBS) {
      await open(page, view);
      if (view !== 'Results') await button(page, start).click();
      await button(page, `${start} again`).waitFor();
      await inBothSchemes(page, view.toLowerCase().replace(' ', '-'));
    }
    await open(page, 'Source');
    await page.getByText('Numbers show how often a line ran').waitFor();
    await inBothSchemes(page, 'source');
  };
  const loop = async (page, url) => {
    await page.goto(url);
    await page.getByText('repeat forever').waitFor();
    await button(page, 'Previous').click();
    await cursor(page, 8, 9);
    await inBothSchemes(page, 'loop');
  };
  const raft = async (page, url) => {
    await page.goto(url);
    await partsOf(page, 'election_safety');
    await inBothSchemes(page, 'saved');
  };
  await saved(browser, example('kv_raft_bug'), raft, options);
  await explored(browser, LOCK_SERVER, views, options);
  await explored(browser, example('lock_server_live_bug'), loop, options);
});

test('a race can be played in the other order', () =>
  explored(browser, recipe('queue'), async (page, url) => {
    await page.goto(url);
    const reasons = page.getByRole('group', { name: 'Why this run fails' });
    await reasons.getByText('a race at Index: Store(2) from Worker[1]').waitFor();
    await reasons.getByText('await Index.Store(version)').first().waitFor();
    assert.notEqual(await page.locator('.matters').count(), 0);
    await audit(page);
    if (shots) await page.screenshot({ path: `${shots}/reasons.png` });

    await button(reasons, 'Play the other order').first().click();
    await reasons.waitFor({ state: 'detached' });
    const stores = (await panel(page, 'Run').locator('.spoken').allInnerTexts()).filter((row) =>
      row.includes('deliver Store'),
    );
    assert.match(stores.slice(-2).join(), /Store\(1\).*Store\(2\)/);
    assert.equal(await page.getByText('never_goes_back fails').count(), 0);
    const notice = page.getByText('This run has the other order of the race.');
    await notice.waitFor();
    await page.goBack();
    await notice.waitFor({ state: 'detached' });

    // The reasons take the room that the rows leave.
    await page.setViewportSize({ width: 1280, height: 1400 });
    assert.ok(await reasons.evaluate((it) => it.scrollHeight <= it.clientHeight));
  }));
