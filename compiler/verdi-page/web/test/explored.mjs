// Opens `verdic explore` in a browser.

import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { chromium } from 'playwright-core';

export const root = new URL('../../../../', import.meta.url).pathname;
export const verdic = process.env.VERDIC ?? join(root, 'target/release/verdic');
const executablePath = process.env.CHROMIUM ?? execFileSync('which', ['chromium'], { encoding: 'utf8' }).trim();

export const launch = () => chromium.launch({ executablePath });

/** Replaces the script and the style that `verdic` embeds by those in `dist`, so that a change of the page needs no build of `verdic`. */
async function serveDist(route) {
  const path = join(root, 'compiler/verdi-page/web/dist', new URL(route.request().url()).pathname);
  await route.fulfill({ response: await route.fetch(), path });
}

/** Serves a program, and calls `visit` with a page of 1280 by 800 pixels, the server's address and the program's file. The page must log no errors. */
export async function explored(browser, program, visit, options = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'verdi-'));
  const file = join(folder, 'program.verdi');
  writeFileSync(file, program);
  const context = await browser.newContext({ viewport: { width: 1280, height: 800 }, ...options });
  const server = spawn(verdic, ['explore', file, '--port', '0'], { stdio: ['ignore', 'pipe', 'ignore'] });
  try {
    const url = await new Promise((found, failed) => {
      server.stdout.once('data', (text) => found(String(text).trim()));
      server.once('error', failed).once('exit', (code) => failed(new Error(`verdic explore exited with code ${code}`)));
    });
    await context.route(/\/(app\.js|style\.css)$/, serveDist);
    context.setDefaultTimeout(20_000);
    const page = await context.newPage();
    const problems = [];
    page.on('pageerror', (error) => problems.push(String(error)));
    page.on('console', (message) => message.type() === 'error' && problems.push(message.text()));
    await visit(page, url, file);
    assert.deepEqual(problems, []);
  } finally {
    await context.close();
    server.kill();
    rmSync(folder, { recursive: true });
  }
}
