// Links that open a model: `#source=` with its UTF-8 text in base64url, or `#template=` with a name.

const SOURCE_KIB_MAX = 256;
const ENCODED_LENGTH_MAX = Math.ceil((SOURCE_KIB_MAX * 1024 * 4) / 3);

export const TOO_LARGE = `This model is too large for a link, which holds at most ${SOURCE_KIB_MAX} KiB.`;
const DAMAGED = 'This link is damaged. Part of it may have been lost when it was copied.';

export type Link = { source: string } | { template: string } | { error: string };

/** The fragment of a link to a text, or `null` if the text is too large. */
export function formatLink(source: string): string | null {
  const bytes = new TextEncoder().encode(source);
  if (bytes.length > SOURCE_KIB_MAX * 1024) return null;

  const base64 = btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
  const encoded = base64.replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '');
  // Half a link often decodes to half a model. The length comes first, so that it survives the cut.
  return `#bytes=${bytes.length}&source=${encoded}`;
}

/** What a fragment opens, or `null` if it names no model. */
export function parseLink(hash: string): Link | null {
  const fields = new URLSearchParams(hash.replace(/^#/, ''));
  const template = fields.get('template');
  if (template !== null) return { template };

  const encoded = fields.get('source');
  const length = fields.get('bytes');
  if (encoded === null) return length === null ? null : { error: DAMAGED };
  if (encoded.length > ENCODED_LENGTH_MAX)
    return { error: `This link is too large to open. A link holds at most ${SOURCE_KIB_MAX} KiB.` };

  try {
    const binary = atob(encoded.replaceAll('-', '+').replaceAll('_', '/'));
    if (length !== null && Number(length) !== binary.length) return { error: DAMAGED };
    const bytes = Uint8Array.from(binary, (character) => character.charCodeAt(0));
    // The editor has one kind of line end, and the offsets of diagnostics must agree with it.
    return { source: new TextDecoder('utf-8', { fatal: true }).decode(bytes).replace(/\r\n?/g, '\n') };
  } catch {
    return { error: DAMAGED };
  }
}
