// Parses values as the server prints them: `Client[0]`, `[1, 2]`, `set[1]`, `map["a": 1]`, `Data(seq: 1)`, `(1, "x")`, `caller 0`, and the
// place of a wait, `line 12 (n: 1)`. The name of a thread may have spaces: `2nd Go(0)`.

export interface Value {
  /** The value as it was printed. */
  text: string;
  /** The text before the parts, such as `set[` or `Data(`. It is empty for a value that cannot have parts. */
  open: string;
  parts: Part[];
}

export interface Part {
  /** The name of a field, or the key of an entry. */
  label: string | null;
  value: Value;
}

export const closing = ({ open }: Value): string => (open.endsWith('(') ? ')' : ']');

const atom = (text: string): Value => ({ text, open: '', parts: [] });

const OPENING = /(?:set|map)?\[|[\w. ]*\(/y;
/** The colon in the answer to a call does not end a label. */
const ANSWER = /answer \w+: /y;
const ATOM = /"(?:[^"\\]|\\.)*"|[^,:()[\]]+(?:\[\d+\])?/y;

/** Parses a value. Text of an unknown form is kept as a value without parts. */
export function parseValue(text: string): Value {
  let at = 0;
  const match = (pattern: RegExp): string | null => {
    pattern.lastIndex = at;
    const found = pattern.exec(text)?.[0] ?? null;
    at += found?.length ?? 0;
    return found;
  };
  const skip = (expected: string): boolean => {
    const found = text.startsWith(expected, at);
    if (found) at += expected.length;
    return found;
  };
  const part = (): Part | null => {
    const first = value();
    if (!first || !skip(': ')) return first && { label: null, value: first };
    const second = value();
    return second && { label: first.text, value: second };
  };
  const value = (): Value | null => {
    const start = at;
    if (match(ANSWER) !== null) return value() && atom(text.slice(start, at));
    const open = match(OPENING);
    if (open === null) return match(ATOM) === null ? null : atom(text.slice(start, at));
    const whole: Value = { text: '', open, parts: [] };
    while (!skip(closing(whole))) {
      const next = whole.parts.length === 0 || skip(', ') ? part() : null;
      if (!next) return null;
      whole.parts.push(next);
    }
    return { ...whole, text: text.slice(start, at) };
  };
  const parsed = value();
  return parsed && at === text.length ? parsed : atom(text);
}
