// The browser that all tests of `npm run walk` share.

import { after } from 'node:test';
import { launch } from './explored.mjs';

/** The folder for screenshots, if one was given. */
export const shots = process.argv[2];

/** Whether the slowest tests run, and those of a served page are repeated on a saved one. */
export const isLong = Boolean(process.env.VERDI_LONG);

export const browser = await launch();
after(() => browser.close());
