// The properties of the check: their values along the run, and why one is false at the cursor.

import { useState } from 'preact/hooks';
import type { Explanation, Property } from './api.ts';
import type { Ending } from './run/ending.ts';
import type { Frame } from './run/walk.ts';
import { Code } from './source/code.tsx';

const word = (property: Property, value: boolean | null | undefined): string => {
  if (value === null || value === undefined) return 'unknown';
  if (property.reach) return value ? 'reached' : 'not reached';
  return value ? 'true' : 'false';
};

const look = (property: Property, value: boolean | null | undefined): string => {
  if (value === null || value === undefined) return 'unknown';
  if (property.reach) return value ? 'good' : 'open';
  return value ? 'good' : 'bad';
};

/** In a run with more worlds than this, consecutive worlds with the same value share a square. */
const WORLDS_MAX = 60;

/** Worlds of a run in which a property has the same value, by their numbers of steps. */
interface Stretch {
  value: boolean | null;
  first: number;
  last: number;
}

/** The truth of a property in the worlds of a run. */
export function stretches(truth: readonly (boolean | null)[]): Stretch[] {
  const found: Stretch[] = [];
  truth.forEach((value, at) => {
    const before = found.at(-1);
    if (truth.length > WORLDS_MAX && before?.value === value) before.last = at;
    else found.push({ value, first: at, last: at });
  });
  return found.slice(-WORLDS_MAX);
}

const when = ({ first, last }: Stretch): string => (first === last ? `after step ${first}` : `after steps ${first} to ${last}`);

type Visit = (at: number) => void;

function History({ property, at, visit }: { property: Property; at: number; visit: Visit }) {
  return (
    <div class="history" role="group" aria-label={`${property.name} in each world`}>
      {stretches(property.truth).map((stretch) => {
        const text = `${when(stretch)}: ${word(property, stretch.value)}`;
        return (
          <button
            type="button"
            key={stretch.first}
            class={`${look(property, stretch.value)}${stretch.first === stretch.last ? '' : ' many'}`}
            aria-current={stretch.first <= at && at <= stretch.last}
            aria-label={text}
            title={text}
            onClick={() => visit(stretch.first)}
          />
        );
      })}
    </div>
  );
}

/** A line of an explanation. Code is highlighted, and the steps that it mentions are links. */
function Detail({ text, visit }: { text: string; visit: Visit }) {
  const parts = text.split(/(`[^`]*`|\bstep \d+)/).map((part, at) => {
    if (at % 2 === 0) return part;
    if (part.startsWith('`')) return <Code key={at} text={part.slice(1, -1)} />;
    return (
      <button key={at} type="button" class="link" onClick={() => visit(Number(part.slice('step '.length)))}>
        {part}
      </button>
    );
  });
  return <li>{parts}</li>;
}

function Why({ why, formula, visit }: { why: Explanation; formula: string | null; visit: Visit }) {
  return (
    <div class="why">
      <p>{why.headline}</p>
      {formula ? <Code text={formula} /> : null}
      <ul>
        {why.details.map((detail) => (
          <Detail key={detail} text={detail} visit={visit} />
        ))}
      </ul>
    </div>
  );
}

/** The names of the properties that the user keeps at the top, and a function that adds or removes one. */
function usePins() {
  const [pinned, setPinned] = useState(() => JSON.parse(localStorage.getItem('pinned') ?? '[]') as string[]);
  const toggle = (name: string) => {
    const now = pinned.includes(name) ? pinned.filter((known) => known !== name) : [...pinned, name];
    localStorage.setItem('pinned', JSON.stringify(now));
    setPinned(now);
  };
  return [pinned, toggle] as const;
}

export function Properties({ frame: { at, run, now }, ending, visit }: { frame: Frame; ending: Ending | null; visit: Visit }) {
  const [pinned, togglePin] = usePins();
  // The order depends on the run and not on the cursor, so that nothing jumps while the user steps.
  const rank = ({ name, reach, truth }: Property) => (pinned.includes(name) ? 0 : !reach && truth.includes(false) ? 1 : 2);
  const isExplained = ending?.loop === null && run.properties.some((property) => property.why);
  return (
    <section class="properties panel" aria-label="Properties">
      <div class="head">
        <h2>Properties</h2>
      </div>
      <div class="body" tabIndex={0} role="group" aria-label="Values and explanations">
        {ending && !isExplained ? <Why why={ending} formula={null} visit={visit} /> : null}
        {run.properties.length === 0 && !ending ? <p class="quiet">This check has no properties of single worlds.</p> : null}
        {run.properties
          .toSorted((a, b) => rank(a) - rank(b))
          .map((property) => {
            const { name, source, truth } = property;
            const why = now.properties.find((other) => other.name === name)?.why;
            return (
              <div key={name}>
                <div class="property">
                  <button type="button" class="pin" aria-pressed={pinned.includes(name)} aria-label={`Pin ${name}`} title="Pin to the top" onClick={() => togglePin(name)}>
                    {pinned.includes(name) ? '★' : '☆'}
                  </button>
                  <b title={source ?? ''}>{name}</b>
                  <span class={`verdict ${look(property, truth[at])}`}>{word(property, truth[at])}</span>
                </div>
                <History property={property} at={at} visit={visit} />
                {why ? <Why why={why} formula={source} visit={visit} /> : null}
              </div>
            );
          })}
      </div>
    </section>
  );
}
