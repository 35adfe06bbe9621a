// What the search found, or how far it is; the fault ladder; and the proofs.

import { useEffect, useState } from 'preact/hooks';
import { type Growth, type Job, type Ladder, type Progress, type Proofs, type Row, type Step, ask } from './api.ts';

const count = (number: number): string => number.toLocaleString('en');

/** A size in bytes for people. */
export const size = (bytes: number): string => {
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  const unit = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  const value = bytes / 1024 ** unit;
  return `${value < 10 && unit > 0 ? value.toFixed(1) : Math.round(value)} ${units[unit]}`;
};

function Live({ progress }: { progress: Progress | null | undefined }) {
  if (!progress) return <p role="status">Starting…</p>;
  const facts: [string, string][] = [
    ['worlds', count(progress.worlds)],
    ['worlds per second', count(progress.rate)],
    ['depth', count(progress.depth)],
    ['still to visit', count(progress.queue)],
    ['memory', size(progress.bytes)],
    ['seconds', progress.seconds.toFixed(1)],
  ];
  return (
    <dl class="facts">
      {facts.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

/** What makes the search of a check large, from its first worlds. */
function Causes({ check }: { check: number }) {
  const [growth, setGrowth] = useState<Growth | null>(null);
  useEffect(() => {
    let current = true;
    ask('growth', { check }).then((found) => current && setGrowth(found), () => {});
    return () => {
      current = false;
    };
  }, [check]);
  if (!growth) return null;
  const most = Math.max(1, ...growth.parts.map((part) => part.values));
  return (
    <section aria-label="What makes it grow">
      <h3>What makes it grow</h3>
      <p class="quiet">
        {growth.complete ? `In all ${count(growth.worlds)} worlds` : `In the first ${count(growth.worlds)} worlds`}: how many values each part takes, and how many new
        worlds each rule leads to.
      </p>
      <table class="bars">
        <tbody>
          {growth.parts.slice(0, 8).map(({ part, values }) => (
            <tr key={part}>
              <th scope="row">{part}</th>
              <td>
                <meter min={0} max={most} value={values}>
                  {values}
                </meter>
              </td>
              <td>{count(values)}</td>
            </tr>
          ))}
        </tbody>
      </table>
      <table class="results">
        <thead>
          <tr>
            <th scope="col">rule</th>
            <th scope="col">fired</th>
            <th scope="col">new worlds</th>
          </tr>
        </thead>
        <tbody>
          {growth.rules.map((rule) => (
            <tr key={rule.rule}>
              <th scope="row">{rule.rule}</th>
              <td>{count(rule.fired)}</td>
              <td>{count(rule.new)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

interface ResultsProps {
  check: number;
  job: Job | null;
  start: () => void;
  stop: () => void;
  walk: (steps: Step[]) => void;
}

/** The state of a job of one kind for the current check. */
function JobState({ job, start, stop, what }: { job: Job | null; start: () => void; stop: () => void; what: string }) {
  return (
    <div>
      <p>
        {job?.running ? (
          <button type="button" onClick={stop}>
            Stop
          </button>
        ) : (
          <button type="button" class="main" onClick={start}>
            {job ? `${what} again` : what}
          </button>
        )}
      </p>
      {job?.running ? <Live progress={job.progress} /> : null}
      {job?.error ? <pre class="bad" role="alert">{job.error}</pre> : null}
      {job?.result?.notes.map((note) => (
        <p class="quiet" key={note}>
          {note}
        </p>
      ))}
    </div>
  );
}

export function Results({ check, job, start, stop, walk }: ResultsProps) {
  const rows = (job?.result?.found as { checks: Row[] } | undefined)?.checks;
  const first = rows?.[0];
  return (
    <section class="panel wide" aria-label="Results">
      <h2>Every reachable world</h2>
      <JobState job={job} start={start} stop={stop} what="Check" />
      {first ? (
        <>
          <table class="results">
            <thead>
              <tr>
                <th scope="col">property</th>
                <th scope="col">verdict</th>
                <th scope="col">run</th>
              </tr>
            </thead>
            <tbody>
              {rows?.map((row) => (
                <tr key={row.property}>
                  <th scope="row">{row.property}</th>
                  <td class={row.expected ? 'good' : 'bad'}>
                    {row.verdict}
                    <small> {row.expected ? 'as claimed' : 'not as claimed'}</small>
                    {row.reason ? <p class="quiet">{row.reason}</p> : null}
                  </td>
                  <td>
                    {row.trace ? (
                      <button type="button" onClick={() => walk(row.trace ?? [])}>
                        Walk through {count(row.length ?? 0)} steps
                      </button>
                    ) : null}
                    {row.loop === undefined ? null : <p class="quiet">then again from step {row.loop}, for ever</p>}
                  </td>
                </tr>
              ))}
            </tbody>
          </table>
          <p class="quiet">
            {count(first.distinct)} worlds in {(first.elapsed_ms / 1000).toFixed(2)} s
            {first.limits.length > 0 ? `, within ${first.limits.join(', ')}` : ''}
          </p>
        </>
      ) : null}
      <Causes check={check} />
    </section>
  );
}

export function LadderPanel({ job, start, stop }: Pick<ResultsProps, 'job' | 'start' | 'stop'>) {
  const ladder = job?.result?.found as Ladder | undefined;
  const networks = ladder?.properties[0]?.cells.map((cell) => cell.network) ?? [];
  const word = (verdict: string) => (/exhaustive|bounded/.test(verdict) ? 'holds' : verdict === 'unreached' ? 'not reached' : verdict);
  const look = (verdict: string) => (/violated|unreached/.test(verdict) ? 'bad' : /inconclusive|sampled/.test(verdict) ? 'open' : 'good');
  return (
    <section class="panel wide" aria-label="Fault ladder">
      <h2>Ever harsher networks</h2>
      <p class="quiet">Each network has the faults of the one before, and one more kind.</p>
      <JobState job={job} start={start} stop={stop} what="Climb the ladder" />
      {ladder ? (
        <div class="scroll" tabIndex={0} role="group" aria-label="Verdicts by network">
          <table class="results">
            <thead>
              <tr>
                <th scope="col">property</th>
                {networks.map((network) => (
                  <th scope="col" key={network}>
                    {network}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {ladder.properties.map((row) => (
                <tr key={row.property}>
                  <th scope="row">{row.property}</th>
                  {row.cells.map((cell) => (
                    <td key={cell.network} class={look(cell.verdict)} title={`${count(cell.distinct)} worlds`}>
                      {word(cell.verdict)}
                      {cell.steps === null ? null : <small> in {cell.steps}</small>}
                    </td>
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      ) : null}
      {ladder?.notes.map((note) => (
        <p class="quiet" key={note}>
          {note}
        </p>
      ))}
    </section>
  );
}

export function ProofsPanel({ job, start, stop }: Pick<ResultsProps, 'job' | 'start' | 'stop'>) {
  const proofs = (job?.result?.found as Proofs | undefined)?.proofs;
  return (
    <section class="panel wide" aria-label="Proofs">
      <h2>For any number of nodes</h2>
      <JobState job={job} start={start} stop={stop} what="Prove" />
      {proofs?.map((proof) => (
        <section key={`${proof.system} ${proof.network}`}>
          <h3>
            {proof.system} under {proof.network}
          </h3>
          {proof.refused ? <Refused {...proof.refused} /> : null}
          <ul class="proofs">
            {proof.properties.map((property) => (
              <li key={property.name}>
                <b>{property.name}</b>{' '}
                <span class={`verdict ${property.verdict === 'proved' ? 'good' : property.verdict === 'violated' ? 'bad' : 'open'}`}>{property.verdict}</span>
                {property.refused ? <Refused {...property.refused} /> : null}
                {property.violation ? (
                  <div class="induction">
                    <p class="quiet">
                      This step would break it. No run to the world before it is known. If there is none, an invariant that excludes it helps.
                    </p>
                    <WorldLines title="Before" lines={property.violation.before} other={property.violation.after} />
                    <p class="arrow">{property.violation.step}</p>
                    <WorldLines title="After" lines={property.violation.after} other={property.violation.before} />
                  </div>
                ) : null}
              </li>
            ))}
          </ul>
          {proof.found.length > 0 ? (
            <details>
              <summary>{proof.found.length === 1 ? 'Another invariant was' : `${proof.found.length} further invariants were`} found for it</summary>
              <pre>{proof.found.join('\n')}</pre>
            </details>
          ) : null}
          {proof.notes.map((note) => (
            <p class="quiet" key={note}>
              {note}
            </p>
          ))}
        </section>
      ))}
    </section>
  );
}

function Refused({ file, line, what }: { file: string; line: number; what: string }) {
  return (
    <p class="quiet">
      No proof is possible: {what} ({file}:{line})
    </p>
  );
}

function WorldLines({ title, lines, other }: { title: string; lines: string[]; other: string[] }) {
  return (
    <div>
      <h4>{title}</h4>
      <ul>
        {lines.map((line) => (
          <li key={line} class={other.includes(line) ? '' : 'changed'}>
            <code>{line}</code>
          </li>
        ))}
      </ul>
    </div>
  );
}
