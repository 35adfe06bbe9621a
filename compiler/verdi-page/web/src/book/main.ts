// The book's preprocessor. mdBook writes its settings and the book to standard input, and reads the book back.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { renderExamples, type Settings } from './examples.ts';

interface Context {
  root: string;
  config: { preprocessor: { verdi: { playground?: string } } };
}

/** An entry of `SUMMARY.md`. Separators and the titles of parts have no chapter, and drafts have no path. */
interface Item {
  Chapter?: { path: string | null; content: string; sub_items: Item[] };
}

function renderChapters(items: Item[], settings: Settings) {
  for (const { Chapter: chapter } of items) {
    if (!chapter) continue;
    if (chapter.path)
      chapter.content = renderExamples({ path: chapter.path, content: chapter.content }, settings);
    renderChapters(chapter.sub_items, settings);
  }
}

const [command, renderer] = process.argv.slice(2);
if (command === 'supports') process.exit(renderer === 'html' ? 0 : 1);

const [context, book] = (await json(process.stdin)) as [Context, { items: Item[] }];
renderChapters(book.items, {
  playground: context.config.preprocessor.verdi.playground,
  readFrame: (kind) => readFileSync(join(context.root, 'fragments', `${kind}.verdi`), 'utf8'),
});
process.stdout.write(JSON.stringify(book));
