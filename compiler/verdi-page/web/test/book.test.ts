import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { test } from 'node:test';
import { renderExamples } from '../src/book/examples.ts';

const block = (opening: string, code: string) => `\`\`\`${opening}\n${code}\n\`\`\`\n`;

const render = (content: string, playground?: string, path = 'a.md') =>
  renderExamples({ path, content }, { playground, readFrame: (kind) => `${kind} {\n// HERE\n}\n` });

const linkedPrograms = (html: string) =>
  [...html.matchAll(/source=([\w-]+)">/g)].map(([, text = '']) => Buffer.from(text, 'base64url').toString());

test('an example is highlighted, and has no link without a playground', () => {
  assert.equal(
    render(block('verdi', 'let a // <b> &')),
    '<pre><code class="nohighlight hljs"><span class="hljs-keyword">let</span> a ' +
      '<span class="hljs-comment">// &#60;b&#62; &#38;</span>&#10;</code></pre>\n',
  );
});

test('the input of `drive` is highlighted, and never has a link', () => {
  assert.equal(render(block('text,program', 'node A'), 'play'), render(block('verdi', 'node A')));
});

test('prose and blocks in other languages stay as they are', () => {
  const chapter = `${block('sh', 'verdic check')}\nWrite \`verdi\`.\n\n${block('text', '```verdi')}`;
  assert.equal(render(chapter, 'play'), chapter);
});

test('a link includes the blocks that its example continues', () => {
  const chapter =
    block('verdi,name=a', 'x') + block('verdi,with=a,name=b', '"→"') + block('verdi,with=b', 'z');
  assert.deepEqual(linkedPrograms(render(chapter, 'play')), ['x\n', 'x\n"→"\n', 'x\n"→"\nz\n']);
});

test('a link puts a fragment into its frame', () => {
  const chapter = block('verdi,fragment=node', '"$&"') + block('verdi,fragment=expr', 'a\n\n  // why\nb');
  assert.deepEqual(linkedPrograms(render(chapter, 'play')), [
    'node {\n"$&"\n}\n',
    'expr {\nexpect a\n\n  // why\nexpect b\n}\n',
  ]);
});

test('an example in a list stays in its item', () => {
  const html = render('- item\n  ```verdi\n  a\n\n    b\n  ```\n', 'play');
  assert.match(html, /^- item\n {2}<pre>.*\n$/);
  assert.deepEqual(linkedPrograms(html), ['a\n\n  b\n']);
});

test('links find the playground from any folder', () => {
  const target = (playground: string, path: string) =>
    /href="(.*?)#/.exec(render(block('verdi', 'a'), playground, path))?.[1];
  assert.equal(target('play', 'a.md'), 'play/index.html');
  assert.equal(target('../play/', 'recipes/a.md'), '../../play/index.html');
  assert.equal(target('/play', 'recipes/a.md'), '/play/index.html');
  assert.equal(target('https://example.org/', 'recipes/a.md'), 'https://example.org/index.html');
});

test('a wrong option names its chapter', () => {
  assert.throws(() => render(block('verdi,with=b', 'a')), /a\.md: no earlier block is named `b`/);
  assert.throws(() => render(block('verdi,hidden', 'a')), /a\.md: `hidden` is not an option/);
});

test('the preprocessor links every example of the book', () => {
  const root = resolve('../../../spec');
  const chapters = readdirSync(join(root, 'src'), { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith('.md'))
    .map((path) => ({ path, content: readFileSync(join(root, 'src', path), 'utf8'), sub_items: [] }));
  const draft = { path: null, content: '', sub_items: chapters.map((Chapter) => ({ Chapter })) };
  const input = JSON.stringify([
    { root, config: { preprocessor: { verdi: { playground: 'play' } } } },
    { items: ['Separator', { PartTitle: 'Part' }, { Chapter: draft }] },
  ]);

  const output = execFileSync('npm', ['run', '--silent', 'book'], {
    input,
    encoding: 'utf8',
    maxBuffer: 1 << 26,
  });

  const examples = input.match(/```verdi/g)?.length ?? 0;
  assert.ok(examples >= 50, `${examples} examples`);
  assert.equal(output.match(/class=\\"open-example/g)?.length, examples);
});
