// The page stays quick where a world has thousands of possible steps and packets, and a run has hundreds of steps.

import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { explored } from './explored.mjs';

const file = join(mkdtempSync(join(tmpdir(), 'verdi-')), 'large.verdi');
writeFileSync(
  file,
  `system Large {
  message Told(n: int)

  node Peer[40] {
    input Tell(n: int)
    state count: int = 0

    on input Tell(n) when self.index == 0 {
      count := count + 1
      if count % 10 == 0 { broadcast Told(n + count) to Peer }
    }
  }

  invariant few: Peer[0].count < 400
}

check "many steps" Large {
  under async
  domain Tell.n = [n for n in 0..100]
  holds few
}

check "a long run" Large {
  under async
  bound deliver <= 0
  domain Tell.n = [0]
  violates few
}
`,
);

await explored(file, async (browser, url) => {
  const page = await browser.newPage();
  page.setDefaultTimeout(10_000);
  await page.goto(`${url}#check=0&steps=`);
  await page.getByRole('region', { name: 'Possible steps' }).waitFor();
  const run = page.getByRole('region', { name: 'Run', exact: true });
  for (const step of [1, 2, 3]) {
    await page.keyboard.press('1');
    await run.getByRole('button', { name: `Step ${step}:` }).waitFor();
  }
  await page.getByLabel('Check', { exact: true }).selectOption({ label: 'a long run' });
  await page.getByRole('link', { name: 'Results' }).click();
  await page.getByRole('button', { name: 'Check' }).click();
  await page.getByRole('button', { name: 'Walk through 400 steps' }).click();
  await page.getByText('few fails').waitFor();
});
console.log('large worlds and long runs can be explored');
