// One part of a report: the verdicts of a check, a test, or a message.

import { format } from '../address.ts';
import type { Row } from '../api.ts';
import { count } from '../jobs/numbers.ts';
import type { ReportJson, Section, Verdict } from './engine/protocol.ts';
import { Prose } from '../source/prose.tsx';

const counted = (number: number, noun: string) => `${count(number)} ${noun}${number === 1 ? '' : 's'}`;

function describe({ verdict, summary, expected }: Verdict, details: Row | undefined): string {
  if (verdict === 'inconclusive') return details?.reason ?? summary;

  const steps = details?.length === undefined ? '' : `in ${counted(details.length, 'step')}`;
  const claim = !expected ? 'unexpected' : verdict === 'violated' ? 'as expected' : '';
  return [summary === verdict ? steps : summary, claim, details?.reason].filter(Boolean).join(', ');
}

function VerdictItem({
  row,
  details,
  isStale,
}: {
  row: Verdict;
  details: Row | undefined;
  isStale: boolean;
}) {
  const { property, verdict, expected, run } = row;
  const [look, sign] = verdict === 'inconclusive' ? ['open', '?'] : expected ? ['good', '✓'] : ['bad', '✗'];
  const ending = expected ? undefined : details?.ending;
  return (
    <li>
      <span class={`verdict ${look}`}>
        {sign} {verdict}
      </span>
      <p>
        <code>{property}</code>{' '}
        <span class="quiet">
          <Prose text={describe(row, details)} />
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
      {ending ? (
        <div class="why">
          <p>
            <Prose text={ending.headline} />
          </p>
          {ending.details.map((detail) => (
            <div>
              <Prose text={detail} />
            </div>
          ))}
        </div>
      ) : null}
    </li>
  );
}

interface CheckProps {
  title: string;
  rows: Verdict[];
  /** It has the details of the verdicts, and arrives when all checks have ended. */
  json: ReportJson | null;
  isStale: boolean;
}

function Check({ title, rows, json, isStale }: CheckProps) {
  const details = rows.map((row) => {
    const matches = json?.checks.filter(({ name, property }) => name === title && property === row.property);
    return matches?.length === 1 ? matches[0] : undefined;
  });
  const worlds = details[0]?.distinct;
  const searched = details.find((row) => row && !['inconclusive', 'proved'].includes(row.verdict));
  const notes = new Set(details.flatMap((row) => row?.notes ?? []));
  return (
    <>
      <h3>
        {title} {worlds ? <small>{counted(worlds, 'world')}</small> : null}
      </h3>
      <ul>
        {rows.map((row, at) => (
          <VerdictItem row={row} details={details[at]} isStale={isStale} />
        ))}
      </ul>
      {searched?.assumptions ? (
        <p class="remark">
          time: <Prose text={searched.assumptions.join(', ')} />
        </p>
      ) : null}
      {[...notes].map((note) => (
        <p class="remark">
          note: <Prose text={note} />
        </p>
      ))}
    </>
  );
}

interface SectionProps extends Pick<CheckProps, 'json' | 'isStale'> {
  section: Section;
  /** A report that was cut short gets no `json`, so only its text has the reasons, assumptions and notes. */
  isCutShort: boolean;
}

export function ReportSection({
  section: { kind, text, rows, expected },
  isCutShort,
  ...shared
}: SectionProps) {
  if (kind === 'note')
    return (
      <article class="remark">
        <Prose text={text} />
      </article>
    );

  const printed = <pre tabIndex={0}>{text}</pre>;
  if (rows.length === 0) return <article>{printed}</article>;

  // A check with parameters has a title for each of their values.
  const titles = [...new Set(rows.map(({ check }) => check))];
  return (
    <article>
      {titles.map((title) => (
        <Check title={title} rows={rows.filter(({ check }) => check === title)} {...shared} />
      ))}
      <details open={kind === 'test' ? !expected : isCutShort}>
        <summary>Full report</summary>
        {printed}
      </details>
    </article>
  );
}
