// Splits a line of Verdi into tokens for syntax highlighting. No token spans lines.

import keywords from '../../../../../editors/keywords.json';

export interface Token {
  kind: 'comment' | 'string' | 'literal' | 'keyword' | 'type' | 'plain';
  text: string;
}

const HARD = new Set([...keywords.hard, 'self']);
const SOFT = new Set(keywords.soft);

const TOKEN = /\/\/.*|"(?:[^"\\]|\\.)*"?|\w+|[^\w"/]+|\//g;
/** After a soft keyword, these show that it is used as a name. */
const USED_AS_NAME = /^(?:[.,()[\]:]|\s*(?:[:=!<>+-]=|[=<>+-]\s))/;
/** A node follows the keyword `at`. A sign or one of these words follows a variable of that name. */
const BEGINS_WITH_NODE = /^\s+(?!(?:in|is|not|for|if|when|to|from|at|after|within)\b)[\w(]/;
/** The place of a word that begins a rule such as `reset = "…"`. */
const BEFORE_TEXT = { before: /(?:^|[;{])\s*$/, after: /^\s*=(?![=>])/ };
/** These words of a `program` are common names, so they are keywords only between such texts. */
const OF_PROGRAMS = new Map([
  ['program', { before: /(?:^|;)\s*$/, after: /^\s*"(?:[^"\\]|\\.)*"\s*for\b/ }],
  ['runs', { before: /\bnode\s+[A-Z]\w*\s+$/, after: /^\s*(?:"|$)/ }],
  ['env', { before: /(?:^|[;{])\s*$/, after: /^\s+\w+\s*=(?![=>])/ }],
  ...['reset', 'lines', 'receives', 'sends', 'key', 'ignore'].map((word) => [word, BEFORE_TEXT] as const),
]);

/** Whether the word between two texts is a whole condition of a claim. */
const isCondition = (before: string, after: string) =>
  /(?:^|[:(]|&&)\s*$/.test(before) && /^\s*(?:&&|==>|[;}]|\/\/|if\b|$)/.test(after);

function kindOf(text: string, before: string, after: string): Token['kind'] {
  if (text.startsWith('//')) return 'comment';
  if (text.startsWith('"')) return 'string';
  if (/^(?:\d|true$|false$)/.test(text)) return 'literal';
  if (/^[A-Z]/.test(text)) return 'type';
  if (HARD.has(text)) return 'keyword';
  if (text === 'settled' && isCondition(before, after)) return 'keyword';
  if (text === 'down') return /\bon\s+$/.test(before) ? 'keyword' : 'plain';
  if (text === 'by') return /\bunder\s/.test(before) && /^\s*\{/.test(after) ? 'keyword' : 'plain';
  if (text === 'at' && !BEGINS_WITH_NODE.test(after)) return 'plain';
  // An arm of a `match` may be a jump, and end with a comma.
  if (/^(?:break|continue)$/.test(text) && /=> *$/.test(before)) return 'keyword';
  // `start = "…"` is a rule of a `program`, like `reset = "…"`. Elsewhere, `start` is a usual soft keyword.
  const place = OF_PROGRAMS.get(text === 'start' ? 'reset' : text);
  if (place?.before.test(before) && place.after.test(after)) return 'keyword';
  if (OF_PROGRAMS.has(text)) return 'plain';
  return SOFT.has(text) && !/(?:\.|\b(?:state|let|var|rule|fn) +)$/.test(before) && !USED_AS_NAME.test(after)
    ? 'keyword'
    : 'plain';
}

/** Highlighting takes quadratic time in the length of a line, so longer lines stay plain. */
const LINE_LENGTH_MAX = 1000;

export function tokens(line: string): Token[] {
  if (line.length > LINE_LENGTH_MAX) return [{ kind: 'plain', text: line }];
  return [...line.matchAll(TOKEN)].map(({ 0: text, index }) => ({
    kind: kindOf(text, line.slice(0, index), line.slice(index + text.length)),
    text,
  }));
}
