// Finds the handler that a step ran in the text of the program.

import type { SourceFile, Step } from '../api.ts';
import { tokens } from './tokens.ts';

/** Lines of a file, counted from 1. */
export interface Lines {
  file: string;
  first: number;
  last: number;
}

export const linesOf = (text: string): string[] => text.split(/\r\n?|\n/);

const code = (line: string): string[] =>
  tokens(line).flatMap(({ kind, text }) => (kind === 'comment' || kind === 'string' ? [] : [text]));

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

/** The lines of the handler that a step ran first. For a handler that continues after a wait, it is the line of the wait. */
export function handlerLines(files: readonly SourceFile[], step: Step | undefined): Lines | null {
  const [file, first] = [files.find(({ name }) => name === step?.file), step?.line];
  if (!file || !first) return null;
  const lines = linesOf(file.text);
  const beginsHandler = code(lines[first - 1] ?? '').includes('on');
  return { file: file.name, first, last: beginsHandler ? blockEnd(lines, first) : first };
}
