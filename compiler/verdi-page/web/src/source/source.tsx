// The text of the program. It follows the cursor to the handler of each step, and shows what ran in the last search.

import { useLayoutEffect, useMemo } from 'preact/hooks';
import type { Coverage, Program, SourceFile, Step } from '../api.ts';
import { useWidth } from '../width.ts';
import { Code } from './code.tsx';
import { type Lines, handlerLines, linesOf } from './handler.ts';

interface ListingProps {
  file: SourceFile;
  handler: Lines | null;
  coverage: Coverage | undefined;
}

function Listing({ file, handler, coverage }: ListingProps) {
  const covered = coverage?.files.find((covered) => covered.file === file.name);
  const ran = new Map(covered?.lines.map(({ line, ran }) => [line, ran]));
  const items = linesOf(file.text).map((text, at) => {
    const runs = ran.get(at + 1);
    return (
      <div key={at} class={runs === 0 ? 'line never' : 'line'} data-number={at + 1}>
        {coverage ? <span class="runs">{runs ? runs.toLocaleString('en') : ''}</span> : null}
        <Code text={text} />
      </div>
    );
  });
  const [start, end] = handler?.file === file.name ? [handler.first - 1, handler.last] : [0, 0];
  return (
    <div class="listing">
      {items.slice(0, start)}
      {end > start ? <div class="handler">{items.slice(start, end)}</div> : null}
      {items.slice(end)}
    </div>
  );
}

function caption(step: Step | undefined, handler: Lines | null): string {
  if (!step) return '';
  if (handler) return `${handler.file.split(/[\\/]/).at(-1)}:${handler.first}`;
  return 'No handler ran in this step';
}

/** What the numbers and colours of the lines mean. */
export function coverageNote(coverage: Coverage | undefined): string {
  if (!coverage) return 'Run the check under “Results” to see which lines run.';
  const numbers: string = 'Numbers show how often a line ran in the last search.';
  return coverage.partial.length > 0
    ? `${numbers} That search is incomplete, so red lines might still run.`
    : `${numbers} Red lines never ran.`;
}

interface SourceProps {
  program: Program;
  /** The step at the cursor. */
  step: Step | undefined;
  coverage?: Coverage | undefined;
  note?: string | null;
}

export function Source({ program, step, coverage, note }: SourceProps) {
  const [body, width_px] = useWidth<HTMLDivElement>();
  const handler = useMemo(() => handlerLines([...program.files, ...program.imported], step), [program, step]);
  // An imported file is shown only while the cursor is in it.
  const files = [...program.files, ...program.imported.filter(({ name }) => name === handler?.file)];
  useLayoutEffect(() => {
    const [panel, block] = [body.current, body.current?.querySelector<HTMLElement>('.handler')];
    if (panel && block)
      panel.scrollTo(0, block.offsetTop - Math.max(0, (panel.clientHeight - block.offsetHeight) / 2));
  }, [handler, width_px]);
  return (
    <section class="source panel" aria-label="Source">
      <div class="head">
        <h2>Source</h2>
        <p class="quiet">{caption(step, handler)}</p>
        {note ? <p class="options">{note}</p> : null}
      </div>
      <div ref={body} class="body" tabIndex={0} role="group" aria-label="Program text">
        {files.map((file) => (
          <div key={file.name}>
            {files.length > 1 ? <h3>{file.name}</h3> : null}
            <Listing file={file} handler={handler} coverage={coverage} />
          </div>
        ))}
      </div>
    </section>
  );
}
