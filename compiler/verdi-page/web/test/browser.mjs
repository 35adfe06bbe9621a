// The browser that all tests of `npm run walk` share.

import { after } from 'node:test';
import { launch } from './explored.mjs';

/** The folder for screenshots, if one was given. */
export const shots = process.argv[2];

export const browser = await launch();
after(() => browser.close());
