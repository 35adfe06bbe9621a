// Turns the Verdi blocks of a chapter into HTML. `spec/README.md` describes the options of a block, and
// `tests/src/book.rs` checks the programs that the links open.

import { posix } from 'node:path';
import { formatLink, TOO_LARGE } from '../playground/link.ts';
import { type Token, tokens } from '../source/tokens.ts';

export interface Chapter {
  /** Relative to the book's `src`, with `/` between folders. */
  path: string;
  content: string;
}

export interface Settings {
  /** The playground's folder: a URL, or a path from the root of the book. Without it, there are no links. */
  playground: string | undefined;
  /** Reads the program that surrounds the fragments of a kind. */
  readFrame: (kind: string) => string;
}

/** A fenced block in any language: its indentation, its opening and its body. */
const BLOCK = /^( *)```(.*)\n([^]*?)^ *``` *$/gm;

/** An unknown option is an error, because it might change the program that a link should open. */
const OPTIONS = new Set(['violates', 'fails', 'warns', 'fragment', 'name', 'with']);

/** Every theme of mdBook has colours for these classes of highlight.js. */
const CLASSES: Record<Exclude<Token['kind'], 'plain'>, string> = {
  comment: 'hljs-comment',
  string: 'hljs-string',
  literal: 'hljs-literal',
  keyword: 'hljs-keyword',
  type: 'hljs-title',
};

const escapeHtml = (text: string) => text.replace(/[&<>"]/g, (sign) => `&#${sign.charCodeAt(0)};`);

function highlight(code: string): string {
  const span = ({ kind, text }: Token) =>
    kind === 'plain' ? escapeHtml(text) : `<span class="${CLASSES[kind]}">${escapeHtml(text)}</span>`;
  const lines = code.split('\n').map((line) => tokens(line).map(span).join(''));
  // The HTML is a single line, so that Markdown keeps it inside a list item.
  return `<pre><code class="nohighlight hljs">${lines.join('&#10;')}</code></pre>`;
}

function link(chapter: Chapter, playground: string, program: string): string {
  const hash = formatLink(program);
  if (hash === null) throw new Error(`${chapter.path}: ${TOO_LARGE}`);

  const isAbsolute = URL.canParse(playground) || playground.startsWith('/');
  const toRoot = posix.relative(posix.dirname(chapter.path), '.');
  const folder = isAbsolute ? playground : posix.join(toRoot, playground);
  const address = `${folder.replace(/\/$/, '')}/index.html${hash}`;
  return `<p class="open-example"><a href="${escapeHtml(address)}">Open in the playground</a></p>`;
}

function parseOptions(chapter: Chapter, words: string[]): Map<string, string> {
  const options = new Map<string, string>();
  for (const word of words) {
    const [key = '', value = ''] = word.trim().split('=');
    if (!OPTIONS.has(key)) throw new Error(`${chapter.path}: \`${word}\` is not an option of a block`);
    options.set(key, value);
  }
  return options;
}

function completeFragment(kind: string, fragment: string, settings: Settings): string {
  const inside = kind === 'expr' ? fragment.replace(/^ *(?!\/\/)(?=\S)/gm, 'expect ') : fragment;
  return settings.readFrame(kind).replace('// HERE\n', () => inside);
}

/** The Markdown of a chapter, with each Verdi block highlighted and followed by its link. */
export function renderExamples(chapter: Chapter, settings: Settings): string {
  const named = new Map<string, string>();

  function wholeProgram(code: string, options: Map<string, string>): string {
    const earlier = options.get('with');
    const before = earlier ? named.get(earlier) : '';
    if (before === undefined) throw new Error(`${chapter.path}: no earlier block is named \`${earlier}\``);

    const text = before + code;
    const name = options.get('name');
    if (name) named.set(name, text);

    const kind = options.get('fragment');
    return kind ? completeFragment(kind, text, settings) : text;
  }

  return chapter.content.replace(BLOCK, (block, indent: string, opening: string, body: string) => {
    const code = body.replace(new RegExp(`^${indent}`, 'gm'), '');
    // The input of `verdic drive` needs real processes, so it has no link.
    if (opening === 'text,program') return indent + highlight(code);

    const [language, ...words] = opening.split(',');
    if (language !== 'verdi') return block;

    const program = wholeProgram(code, parseOptions(chapter, words));
    return (
      indent + highlight(code) + (settings.playground ? link(chapter, settings.playground, program) : '')
    );
  });
}
