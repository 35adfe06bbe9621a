// Finds the handler that a step ran in the text of the program.

import type { Program, Step } from '../api.ts';
import { tokens } from './tokens.ts';

/** Lines of a file, counted from 1. */
export interface Lines {
  file: string;
  first: number;
  last: number;
}

export const linesOf = (text: string): string[] => text.split(/\r\n?|\n/);

const code = (line: string): string[] => tokens(line).flatMap(({ kind, text }) => (kind === 'comment' || kind === 'string' ? [] : [text]));

/** The last line of the block that begins on a line or after it. */
function blockEnd(lines: string[], first: number): number {
  let depth = 0;
  for (let line = first; line <= lines.length; line++) {
    for (const character of code(lines[line - 1] ?? '').join('')) {
      if (character === '{') depth++;
      if (character === '}' && --depth === 0) return line;
    }
  }
  return first;
}

/**
 * The lines of the handler that a step ran first. The server gives a line but no file, so the line must have the words of the handler's name, such
 * as `on message Lock`. The result is `null` if no handler ran, or if it is in an imported file.
 */
export function handlerLines(files: Program['files'], step: Step | undefined): Lines | null {
  const [first, name] = [step?.line, step?.handlers[0]?.handler];
  if (!first || !name) return null;
  const words = name.split(' ').filter((word) => /^[a-z]\w*$/i.test(word));
  for (const file of files) {
    const lines = linesOf(file.text);
    const found = code(lines[first - 1] ?? '');
    if (words.every((word) => found.includes(word))) return { file: file.name, first, last: blockEnd(lines, first) };
  }
  return null;
}
