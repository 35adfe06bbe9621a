// Proofs for any number of nodes, and the step that breaks the induction if one fails.

import type { Proofs, Refusal } from '../api.ts';
import { type JobProps, JobState } from './job.tsx';

export function ProofsPanel(state: JobProps) {
  const found = state.job?.running ? state.job.progress : state.job?.result?.found;
  const proofs = (found as Proofs | null | undefined)?.proofs;
  return (
    <main class="panel report">
      <h2>Proofs for any number of nodes</h2>
      <JobState {...state} what="Prove" />
      {proofs?.map((proof, position) => (
        <section key={position}>
          <h3>{titleOf(proof)}</h3>
          {proof.refused ? <Refused {...proof.refused} /> : null}
          <ul class="proofs">
            {causesFirst(proof.properties).map((property) => (
              <li key={property.name}>
                <b>{property.name}</b>{' '}
                <span
                  class={`verdict ${property.verdict === 'proved' ? 'good' : property.verdict === 'violated' ? 'bad' : 'open'}`}
                >
                  {property.verdict}
                </span>
                {property.rests_on ? (
                  <span class="quiet"> rests on {property.rests_on.join(', ')}</span>
                ) : null}
                {property.refused ? <Refused {...property.refused} /> : null}
                {property.violation ? (
                  <div class="induction">
                    {property.violation.broken?.map((step) => (
                      <p key={step}>Broken {step}</p>
                    ))}
                    <p class="quiet">
                      This step breaks the induction. The world before it may be unreachable; if so, add an
                      invariant that excludes that world.
                    </p>
                    <WorldLines
                      title="Before"
                      lines={property.violation.before}
                      other={property.violation.after}
                    />
                    <p class="arrow">{property.violation.step}</p>
                    <WorldLines
                      title="After"
                      lines={property.violation.after}
                      other={property.violation.before}
                    />
                  </div>
                ) : null}
              </li>
            ))}
          </ul>
          {proof.found.length > 0 ? (
            <details>
              <summary>
                {proof.found.length === 1
                  ? '1 supporting invariant was'
                  : `${proof.found.length} supporting invariants were`}{' '}
                found
              </summary>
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
    </main>
  );
}

/** A proof that has arguments holds only for these, so its title names them. */
function titleOf(proof: Proofs['proofs'][number]): string {
  const given = Object.entries(proof.arguments ?? {}).map(([name, value]) => `${name}: ${value}`);
  const subject = given.length > 0 ? `${proof.system}(${given.join(', ')})` : proof.system;
  return `${subject} under ${proof.network}`;
}

/** If some invariants only rest on others, those with a step come first. */
function causesFirst(properties: Proofs['proofs'][number]['properties']): typeof properties {
  if (!properties.some((property) => property.rests_on)) return properties;
  return properties.toSorted((one, other) => Number(!one.violation) - Number(!other.violation));
}

function Refused({ file, line, what, instead }: Refusal) {
  return (
    <p class="quiet">
      Not supported in proofs: {what} ({file}:{line}). {instead}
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
