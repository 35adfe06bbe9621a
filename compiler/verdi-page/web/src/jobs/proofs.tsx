// Proofs for any number of nodes, and what is in the way of those that fail.

import type { Named, Proof, ProofRow, Proofs, Refusal } from '../api.ts';
import { Code } from '../source/code.tsx';
import { Prose } from '../source/prose.tsx';
import { Induction, listed } from './induction.tsx';
import { type JobProps, JobState } from './job.tsx';

const IGNORED = {
  timing: 'without assumptions about timing',
  order: 'if packets are reordered',
  arguments: 'with other arguments',
  inputs: 'if any input may arrive',
};

export function ProofsPanel(state: JobProps) {
  const found = state.job?.running ? state.job.progress : state.job?.result?.found;
  const proofs = (found as Proofs | null | undefined)?.proofs;
  return (
    <main class="panel report">
      <h2>Proofs for any number of nodes</h2>
      <JobState {...state} what="Prove" />
      {proofs?.map((proof, position) => (
        <Section key={position} proof={proof} />
      ))}
    </main>
  );
}

function Section({ proof }: { proof: Proof }) {
  const { found, basis, why_stopped } = proof;
  const closing = [basis && `Proofs ${basis}.`, why_stopped && `Stopped early: ${why_stopped}.`];
  return (
    <section>
      <h3>{titleOf(proof)}</h3>
      {proof.refused ? <Refused {...proof.refused} /> : null}
      <ul class="proofs">
        {causesFirst(proof.properties).map((row) => (
          <Row key={row.name} row={row} />
        ))}
      </ul>
      {proof.runs.map((run) => (
        <Counterexample key={run.property} {...run} />
      ))}
      {found.length > 0 ? (
        <details>
          <summary>
            {found.length === 1 ? '1 supporting invariant was' : `${found.length} supporting invariants were`}{' '}
            found
          </summary>
          <pre tabIndex={0}>{found.join('\n')}</pre>
        </details>
      ) : null}
      {[...proof.notes, ...closing].map((note) =>
        note ? (
          <p class="quiet" key={note}>
            <Prose text={note} />
          </p>
        ) : null,
      )}
    </section>
  );
}

function Row({ row }: { row: ProofRow }) {
  const { name, verdict, refused, violation } = row;
  const remark: string | null = remarkOn(row);
  return (
    <li>
      <b>{name}</b>{' '}
      <span class={`verdict ${verdict === 'proved' ? 'good' : verdict === 'violated' ? 'bad' : 'open'}`}>
        {verdict}
      </span>
      {remark ? (
        <span class="quiet">
          {' '}
          <Prose text={remark} />
        </span>
      ) : null}
      {refused ? <Refused {...refused} /> : null}
      {violation && !row.unprovable ? <Induction violation={violation} /> : null}
    </li>
  );
}

/** What limits a verdict, other than a step that breaks the induction. */
function remarkOn({ unprovable, rests_on, undecided, not_forwarded, states_only }: ProofRow): string | null {
  if (unprovable) return `It is false ${IGNORED[unprovable.depends_on]}, as the run below shows.`;
  if (rests_on) return `rests on ${rests_on.join(', ')}`;
  if (undecided) return `Neither a proof nor a counterexample was found ${undecided.step}.`;
  if (not_forwarded)
    return `The transformer may lose, add or change an input or an output of its subject ${not_forwarded.step}.`;
  return states_only ? 'for states only' : null;
}

function Counterexample({
  property,
  arguments: given,
  text,
}: {
  property: string;
  arguments: Named;
  text: string;
}) {
  const instance: string = listed(given, ':');
  return (
    <div class="counterexample">
      <h4>
        {property} fails in a small instance{instance ? ' with ' : ''}
        <Code text={instance} />
      </h4>
      <pre tabIndex={0}>{text}</pre>
    </div>
  );
}

/** A proof that has arguments holds only for these, so its title names them. */
function titleOf({ system, arguments: given, network }: Proof): string {
  const instance: string = listed(given, ':');
  return `${instance ? `${system}(${instance})` : system} under ${network}`;
}

/** The rows with a step come first. */
const causesFirst = (rows: ProofRow[]): ProofRow[] =>
  rows.toSorted((one, other) => Number(!one.violation) - Number(!other.violation));

function Refused({ file, line, what, instead }: Refusal) {
  return (
    <p class="quiet">
      <Prose text={`Not supported in proofs: ${what} (${file}:${line}). ${instead ?? ''}`} />
    </p>
  );
}
