// A step that breaks the induction of a proof, between its two worlds.

import type { Named, Violation } from '../api.ts';
import { Code } from '../source/code.tsx';
import { Prose } from '../source/prose.tsx';

/** Names with their values, and a `sign` after each name: `clients: 2, servers: 1`. */
export const listed = (values: Named, sign: string): string =>
  Object.entries(values)
    .map(([name, value]) => `${name}${sign} ${value}`)
    .join(', ');

export function Induction({ violation }: { violation: Violation }) {
  const { before, step, after, broken, fails } = violation;
  const instance: string = listed(violation.arguments, ':');
  const bindings: string = listed(violation.bindings ?? {}, ' =');
  const excluding: string | undefined = violation.excluded_by?.[0];
  return (
    <div class="induction">
      {broken?.map((place) => (
        <p key={place}>
          Broken <Prose text={place} />
        </p>
      ))}
      <WorldLines title={instance ? `Before, with ${instance}` : 'Before'} lines={before} other={after} />
      <div class="arrow">{step}</div>
      <WorldLines title="After" lines={after} other={before} />
      {fails ? (
        <p>
          Then this is false{bindings ? ` for ${bindings}` : ''}: <Code text={fails.what} />{' '}
          <span class="quiet" title={fails.file}>
            line {fails.line}
          </span>
        </p>
      ) : null}
      <p class="quiet">
        {excluding
          ? `${excluding} excludes the world before this step, but the proof cannot rest on it.`
          : 'The world before this step may be unreachable. If so, add an invariant that excludes it.'}
      </p>
    </div>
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
