// Opens `verdic explore`, or a file of `verdic check --out` or `verdic drive --out`, in a browser.

import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { chromium } from 'playwright-core';

export const root = new URL('../../../../', import.meta.url).pathname;
export const verdic = process.env.VERDIC ?? join(root, 'target/release/verdic');
const executablePath =
  process.env.CHROMIUM ?? execFileSync('which', ['chromium'], { encoding: 'utf8' }).trim();

export const launch = () => chromium.launch({ executablePath });

/** Replaces the script and the style that `verdic` embeds by those in `dist`, so that a change of the page needs no build of `verdic`. */
async function serveDist(route) {
  const path = join(root, 'compiler/verdi-page/web/dist', new URL(route.request().url()).pathname);
  await route.fulfill({ response: await route.fetch(), path });
}

/** Writes a program to a file, and calls `visit` with a page of 1280 by 800 pixels and that file. The page must log no errors. */
export async function withPage(browser, program, options, visit) {
  const folder = mkdtempSync(join(tmpdir(), 'verdi-'));
  const file = join(folder, 'program.verdi');
  writeFileSync(file, program);
  const context = await browser.newContext({ viewport: { width: 1280, height: 800 }, ...options });
  try {
    context.setDefaultTimeout(60_000);
    const page = await context.newPage();
    const problems = [];
    page.on('pageerror', (error) => problems.push(String(error)));
    page.on('console', (message) => message.type() === 'error' && problems.push(message.text()));
    await visit(page, file);
    assert.deepEqual(problems, []);
  } finally {
    await context.close();
    rmSync(folder, { recursive: true });
  }
}

/** Starts `verdic explore`. `url` settles once it listens, and `stop` once it has ended. */
function serve(file, port) {
  const server = spawn(verdic, ['explore', file, '--port', port], { stdio: ['ignore', 'pipe', 'ignore'] });
  const ended = new Promise((resolve) => server.once('close', resolve));
  const url = new Promise((found, failed) => {
    server.stdout.once('data', (text) => found(String(text).trim()));
    server
      .once('error', failed)
      .once('exit', (code) => failed(new Error(`verdic explore exited with code ${code}`)));
  });
  return { url, stop: () => (server.kill(), ended) };
}

/**
 * Serves a program, and calls `visit` with a page, the server's address, the program's file, and a function that replaces the server by
 * one for another file.
 */
export const explored = (browser, program, visit, options = {}) =>
  withPage(browser, program, options, async (page, file) => {
    let server = serve(file, '0');
    try {
      const url = await server.url;
      const restart = async (other) => {
        await server.stop();
        server = serve(other, new URL(url).port);
        await server.url;
      };
      await page.context().route(/\/(app\.js|style\.css)$/, serveDist);
      await visit(page, url, file, restart);
    } finally {
      // Otherwise the page would log that the server is gone.
      await page.close();
      await server.stop();
    }
  });

/** Saves the counterexample of a program as HTML, and calls `visit` with a page and the address of that file. The page must load nothing else. */
export const saved = (browser, program, visit, { command = 'check', flags = [], ...options } = {}) =>
  withPage(browser, program, { offline: true, ...options }, async (page, file) => {
    const html = file.replace(/verdi$/, 'html');
    const { status, stderr } = spawnSync(verdic, [command, file, '--out', html, ...flags], {
      encoding: 'utf8',
    });
    assert.ok(status === 0 || status === 1, stderr);
    rmSync(file);
    const [url, loaded] = [pathToFileURL(html).href, new Set()];
    page.on('request', (request) => loaded.add(request.url().replace(/#.*/, '')));
    await visit(page, url);
    assert.deepEqual([...loaded], [url]);
  });
