// The properties of the check and the user's expressions: their values along the run, and why one is false at the cursor.

import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { Property } from '../api.ts';
import type { Frame } from '../run/walk.ts';
import { saved } from '../saved/file.ts';
import { Code } from '../source/code.tsx';
import { useStored } from '../stored.ts';
import { useEvaluation } from './evaluation.ts';
import { Expression, ExpressionInput } from './expressions.tsx';
import { Mistake, Parts } from './formula.tsx';
import { History, type Mark, UNKNOWN, type Visit } from './history.tsx';
import { Why } from './why.tsx';

function markOf({ reach }: Property, truth: boolean | null): Mark {
  if (truth === null) return UNKNOWN;
  if (reach) return truth ? { word: 'reached', look: 'good' } : { word: 'not reached', look: 'open' };
  return { word: String(truth), look: truth ? 'good' : 'bad' };
}

/** Whether a property is violated or reached somewhere in the run. */
const isNotable = ({ reach, truth }: Property): boolean => truth.includes(reach);

function Formula({ name, source, frame }: { name: string; source: string; frame: Frame }) {
  const evaluation = useEvaluation(frame, { property: name });
  const part = evaluation && 'worlds' in evaluation ? evaluation.worlds[frame.at] : null;
  return (
    <div class="formula" role="group" aria-label={`Parts of ${name}`}>
      <Code text={part?.text ?? source} />
      {part ? <Parts of={part} /> : null}
      {evaluation && 'error' in evaluation ? <Mistake {...evaluation} /> : null}
    </div>
  );
}

interface PropertyProps {
  property: Property;
  frame: Frame;
  isPinned: boolean;
  togglePin: () => void;
  visit: Visit;
}

function PropertyRow({ property, frame, isPinned, togglePin, visit }: PropertyProps) {
  const { name, source, truth } = property;
  const [choice, setChoice] = useState<boolean | null>(null);
  const hasParts = source !== null && (!saved || Object.hasOwn(saved.formulas, name));
  const isOpen = choice ?? isNotable(property);
  const marks = truth.map((value) => markOf(property, value));
  const why = frame.now.properties.find((other) => other.name === name)?.why;
  return (
    <div>
      <div class="property">
        <button
          type="button"
          class="pin"
          aria-pressed={isPinned}
          aria-label={`Pin ${name}`}
          title="Pin to the top"
          onClick={togglePin}
        >
          {isPinned ? '★' : '☆'}
        </button>
        {hasParts ? (
          <button type="button" class="twisty" aria-expanded={isOpen} onClick={() => setChoice(!isOpen)}>
            <b>{name}</b>
          </button>
        ) : (
          <b title={source ?? undefined}>{name}</b>
        )}
        <span class={`verdict ${marks[frame.at]?.look}`}>{marks[frame.at]?.word}</span>
        <History name={name} marks={marks} frame={frame} visit={visit} />
      </div>
      {hasParts && isOpen ? <Formula name={name} source={source} frame={frame} /> : null}
      {why ? <Why why={why} frame={frame} visit={visit} /> : null}
    </div>
  );
}

/** The browser remembers the expressions for each `system`. */
export function Properties({ frame, system, visit }: { frame: Frame; system: string; visit: Visit }) {
  const { properties, endings } = frame.run;
  const [pinned, setPinned] = useStored('pinned');
  const [expressions, setExpressions] = useStored(`expressions ${system}`);
  const [typed, setTyped] = useState('');
  const panel = useRef<HTMLElement>(null);
  useLayoutEffect(() => {
    panel.current?.querySelector('.body')?.scrollTo(0, 0);
  }, [expressions[0]]);
  const without = (list: string[], item: string) => list.filter((other) => other !== item);
  const remove = (text: string) => setExpressions(without(expressions, text));
  const edit = (text: string) => {
    remove(text);
    setTyped(text);
    panel.current?.querySelector('input')?.focus();
  };
  // The order depends on the run and not on the cursor, so that nothing jumps while the user steps.
  const rank = (property: Property) =>
    pinned.includes(property.name) ? 0 : !property.reach && isNotable(property) ? 1 : 2;
  const rows = (ranks: number[]) =>
    ranks
      .flatMap((wanted) => properties.filter((property) => rank(property) === wanted))
      .map((property) => {
        const { name } = property;
        const togglePin = () => setPinned(pinned.includes(name) ? without(pinned, name) : [...pinned, name]);
        return (
          <PropertyRow
            key={name}
            property={property}
            frame={frame}
            isPinned={pinned.includes(name)}
            togglePin={togglePin}
            visit={visit}
          />
        );
      });
  return (
    <section ref={panel} class="properties panel" aria-label="Properties">
      <div class="head">
        <h2>Properties</h2>
        <ExpressionInput
          text={typed}
          setText={setTyped}
          add={(text) => setExpressions([text, ...without(expressions, text)])}
        />
      </div>
      <div class="body" tabIndex={0} role="group" aria-label="Values and explanations">
        {expressions.map((text) => (
          <Expression
            key={text}
            text={text}
            frame={frame}
            visit={visit}
            edit={() => edit(text)}
            remove={() => remove(text)}
          />
        ))}
        {rows([0, 1])}
        {endings.map((ending) => (
          <Why key={ending.headline} why={ending} frame={frame} visit={visit} />
        ))}
        {rows([2])}
        {saved ? (
          <p class="quiet">
            A saved page can only evaluate properties and simple expressions. For functions and patterns, use{' '}
            <code>verdic explore</code>.
          </p>
        ) : null}
        {properties.length + endings.length === 0 ? <p class="quiet">This check has no invariants.</p> : null}
      </div>
    </section>
  );
}
