// The diagnostics as a list, which needs no mouse to hover with.

import type { TransactionSpec } from '@codemirror/state';
import type { Diagnostic } from '../engine/protocol.ts';
import { Prose } from '../../source/prose.tsx';
import type { Diagnosis } from './diagnosis.ts';

const LOOKS = { error: 'bad', warning: 'open', note: 'quiet' };

/** Changes the editor's text or selection. */
type Apply = (transaction: TransactionSpec) => void;

function tally(diagnostics: Diagnostic[]): string {
  const counts = Object.keys(LOOKS).flatMap((name) => {
    const { length } = diagnostics.filter(({ severity }) => severity === name);
    return length === 0 ? [] : `${length} ${name}${length === 1 ? '' : 's'}`;
  });
  return counts.join(', ') || 'No compile errors';
}

function Problem({ diagnostic, text, apply }: { diagnostic: Diagnostic; text: string; apply: Apply }) {
  const { from, to, severity, code, message, label, notes, fix } = diagnostic;
  return (
    <li>
      <button type="button" class="link" onClick={() => apply({ selection: { anchor: from, head: to } })}>
        Line {text.slice(0, from).split('\n').length}
      </button>
      <div>
        <p>
          <b class={LOOKS[severity]}>
            {severity} {code}
          </b>{' '}
          <Prose text={message} />
        </p>
        {[label, ...notes, fix?.help].map((note) =>
          note ? (
            <p class="quiet">
              <Prose text={note} />
            </p>
          ) : null,
        )}
      </div>
      {fix ? (
        <button
          type="button"
          onClick={() =>
            apply({
              changes: { from: fix.from, to: fix.to, insert: fix.text },
              selection: { anchor: fix.from + fix.text.length },
            })
          }
        >
          Fix
        </button>
      ) : null}
    </li>
  );
}

export function Problems({ diagnosis, apply }: { diagnosis: Diagnosis | null; apply: Apply }) {
  return (
    <section class="problems" aria-label="Problems">
      <p class={diagnosis?.failure ? 'bad' : 'quiet'} role="status">
        {diagnosis ? (
          <Prose text={diagnosis.failure ?? tally(diagnosis.diagnostics)} />
        ) : (
          'Waiting for the compiler…'
        )}
      </p>
      <ul>
        {diagnosis?.diagnostics.map((diagnostic) => (
          <Problem diagnostic={diagnostic} text={diagnosis.text} apply={apply} />
        ))}
      </ul>
    </section>
  );
}
