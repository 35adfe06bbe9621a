// One part of a report: the verdicts of a check, a test, or a message.

import { format } from '../address.ts';
import type { Section } from './engine/protocol.ts';
import { Prose } from './prose.tsx';

type Row = Section['rows'][number];

function Verdict({ row, isStale }: { row: Row; isStale: boolean }) {
  const { property, verdict, summary, expected, run } = row;
  const [look, sign] = verdict === 'inconclusive' ? ['open', '?'] : expected ? ['good', '✓'] : ['bad', '✗'];
  return (
    <li>
      <span class={`verdict ${look}`}>
        {sign} {verdict}
      </span>
      <p>
        <code>{property}</code>{' '}
        <span class="quiet">
          <Prose text={summary} />
        </span>
      </p>
      {run ? (
        // After an edit, the steps of the run may have other numbers.
        <button
          type="button"
          class={expected || isStale ? undefined : 'main'}
          aria-label={`Debug ${property}`}
          disabled={isStale}
          onClick={() => location.assign(format({ ...run, at: null, tab: 'explore' }))}
        >
          Debug
        </button>
      ) : null}
    </li>
  );
}

export function ReportSection({
  section: { text, rows, expected },
  isStale,
}: {
  section: Section;
  isStale: boolean;
}) {
  const printed = <pre tabIndex={0}>{text}</pre>;
  if (rows.length === 0) return <article>{printed}</article>;

  // A check with parameters has a title for each of their values.
  const titles = [...new Set(rows.map(({ check }) => check))];
  return (
    <article>
      {titles.map((title) => (
        <>
          <h3>{title}</h3>
          <ul>
            {rows
              .filter(({ check }) => check === title)
              .map((row) => (
                <Verdict row={row} isStale={isStale} />
              ))}
          </ul>
        </>
      ))}
      <details open={!expected}>
        <summary>Full report</summary>
        {printed}
      </details>
    </article>
  );
}
