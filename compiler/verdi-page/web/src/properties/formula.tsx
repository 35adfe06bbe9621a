// A formula as a tree, with the value of each part.

import { useState } from 'preact/hooks';
import type { Evaluation, Part } from '../api.ts';
import { Code } from '../source/code.tsx';
import { diff } from '../world/diff.ts';
import { Tree } from '../world/tree.tsx';
import { parseValue } from '../world/value.ts';

/** A value with more characters than this is a tree. */
const ROOM = 56;

/** The value of a part. If it had another one in the world `before`, the change is marked. */
export function Result({ part: { value, fault }, before }: { part: Part; before?: Part | null | undefined }) {
  if (value === undefined) return <span class="result bad">runtime error: {fault}</span>;
  return (
    <div class={`result ${value === 'true' ? 'good' : value === 'false' ? 'bad' : ''}`}>
      <Tree label={null} diff={diff(parseValue(before?.value ?? value), parseValue(value))} room={ROOM} />
    </div>
  );
}

/** `siblings` is the number of parts that the parent has. */
function Line({ part, siblings }: { part: Part; siblings: number }) {
  // One case of many is rarely the interesting one.
  const [choice, setChoice] = useState<boolean | null>(null);
  const isOpen = choice ?? (part.bindings === undefined || siblings === 1);
  return (
    <li>
      {part.bindings ? <p class="bindings">for {part.bindings.join(', ')}</p> : null}
      <div class="equation">
        {part.parts.length > 0 ? (
          <button type="button" class="twisty" aria-expanded={isOpen} onClick={() => setChoice(!isOpen)}>
            <Code text={part.text} />
          </button>
        ) : (
          <Code text={part.text} />
        )}
        <Result part={part} />
      </div>
      {isOpen ? <Parts of={part} /> : null}
    </li>
  );
}

export function Parts({ of: { parts, more } }: { of: Part }) {
  if (parts.length === 0) return null;
  return (
    <ul>
      {parts.map((part, at) => (
        <Line key={at} part={part} siblings={parts.length} />
      ))}
      {more ? <li class="quiet">and {more} more</li> : null}
    </ul>
  );
}

export function Mistake({ error: { message, notes } }: Extract<Evaluation, { error: unknown }>) {
  return (
    <p class="bad" role="status">
      {message}
      {notes.length > 0 ? <span class="quiet"> ({notes.join('; ')})</span> : null}
    </p>
  );
}
