// Text of the user, in a form that the browser shows and does not obey.

/** The characters that act on the text around them, such as those that change its direction. Tabs and line ends are left alone. */
export const FORMATTING = /[\0-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069]/g;

/** The `args` of a step are never shown, and go back to the server. */
const OPAQUE = 'args';

/** JSON with such characters written as in a string of Verdi: `\u{202e}`. */
export function printable<T>(json: T): T {
  if (typeof json === 'string')
    return json.replace(FORMATTING, (found) => `\\u{${found.charCodeAt(0).toString(16)}}`) as T;
  if (Array.isArray(json)) return json.map(printable) as T;
  if (json === null || typeof json !== 'object') return json;
  const entries = Object.entries(json).map(([key, value]) => [
    key,
    key === OPAQUE ? value : printable(value),
  ]);
  return Object.fromEntries(entries) as T;
}
