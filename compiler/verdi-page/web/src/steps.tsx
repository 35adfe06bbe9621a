// The steps that are possible at the cursor. Taking one that the run does not take starts a new branch.

import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { PossibleStep } from './api.ts';
import { useKeys } from './keys.ts';
import { reveal } from './reveal.ts';
import type { Frame } from './run/walk.ts';

/** How many steps of a rule are shown at first, and how many more on request. */
const AT_ONCE = 50;

interface Choice {
  step: PossibleStep;
  /** Its position among all possible steps. */
  index: number;
  /** Whether the run continues with it. */
  isNext: boolean;
  key: string | null;
}

type Take = (index: number) => void;

/** The steps to list, with keys for the first nine. The step that the run takes next is always among them. */
function choices({ at, run, now }: Frame, wanted: (text: string) => boolean, withIdle: boolean): Choice[] {
  return (now.possible?.steps ?? [])
    .map((step, index) => ({ step, index, isNext: run.path[at] === index }))
    .filter(
      ({ step, isNext }) =>
        isNext ||
        ((withIdle || step.outcome !== 'idle') &&
          wanted(`${step.text} ${step.thread ?? ''} ${step.nodes.join(' ')}`)),
    )
    .map((choice, at) => ({
      ...choice,
      key: at < 9 && choice.step.outcome !== 'held back' ? String(at + 1) : null,
    }));
}

function StepButton({ choice: { step, index, isNext, key }, take }: { choice: Choice; take: Take }) {
  return (
    <button
      type="button"
      class={`step ${step.outcome === 'idle' ? 'idle' : ''} ${isNext ? 'next' : ''}`}
      disabled={step.outcome === 'held back'}
      onClick={() => take(index)}
    >
      {key === null ? null : <kbd aria-hidden="true">{key}</kbd>}
      <span>
        {step.text} {step.thread ? <em>continues {step.thread}</em> : null}
        {step.origin ? <em>{step.origin}</em> : null} {isNext ? <em>next in this run</em> : null}
        {step.breaks.length > 0 ? <em class="bad">breaks {step.breaks.join(', ')}</em> : null}
        {step.reaches.length > 0 ? <em class="good">reaches {step.reaches.join(', ')}</em> : null}
        {step.outcome === 'idle' ? <em>changes nothing</em> : null}
        {step.outcome === 'fault' ? <em class="bad">runtime error</em> : null}
        {step.outcome === 'held back' ? <em>too many packets</em> : null}
      </span>
    </button>
  );
}

function Rule({ rule, choices, take }: { rule: string; choices: Choice[]; take: Take }) {
  const [most, setMost] = useState(AT_ONCE);
  const matters = ({ step, isNext }: Choice) =>
    isNext || step.breaks.length > 0 || step.reaches.length > 0 || step.outcome === 'fault';
  const listed = [...choices.slice(0, most), ...choices.slice(most).filter(matters).slice(0, AT_ONCE)];
  return (
    <div class="rule" role="group" aria-label={rule}>
      {listed.map((choice) => (
        <StepButton key={choice.index} choice={choice} take={take} />
      ))}
      {listed.length < choices.length ? (
        <button type="button" class="link" onClick={() => setMost(most + AT_ONCE)}>
          Show more of the {choices.length} “{rule}” steps
        </button>
      ) : null}
    </div>
  );
}

export function Steps({
  frame,
  wanted,
  take,
}: {
  frame: Frame;
  wanted: (text: string) => boolean;
  take: Take;
}) {
  const [withIdle, setWithIdle] = useState(false);
  const { steps, heldBack } = frame.now.possible ?? { steps: [], heldBack: [] };
  const listed = choices(frame, wanted, withIdle);
  // The filter does not count, so that no panel moves while the user types.
  const isEmpty = choices(frame, () => true, withIdle).length === 0;
  const rules = [...new Set(listed.map(({ step }) => step.rule))];
  const body = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    body.current?.scrollTo(0, 0);
    reveal(body.current, '.next', { top: 0, left: 0 });
  }, [frame]);
  useKeys(
    Object.fromEntries(listed.flatMap(({ key, index }) => (key === null ? [] : [[key, () => take(index)]]))),
  );
  return (
    <section class={`steps panel ${isEmpty ? 'empty' : ''}`} aria-label="Next steps">
      <div class="head">
        <h2>Next steps</h2>
        {steps.some(({ outcome }) => outcome === 'idle') ? (
          <label class="options" title="Also list the steps that change nothing">
            <input
              type="checkbox"
              checked={withIdle}
              onChange={(event) => setWithIdle(event.currentTarget.checked)}
            />{' '}
            Idle steps
          </label>
        ) : null}
      </div>
      <div ref={body} class="body" tabIndex={0} role="group" aria-label="Steps by rule">
        {listed.length === 0 ? (
          <p class="quiet">
            {steps.length === 0
              ? 'No step is possible here.'
              : isEmpty
                ? 'No step changes anything here.'
                : 'No step matches the filter.'}
          </p>
        ) : null}
        {rules.map((rule) => (
          <Rule
            key={rule}
            rule={rule}
            choices={listed.filter(({ step }) => step.rule === rule)}
            take={take}
          />
        ))}
        {heldBack.map((bound) => (
          <p key={bound} class="quiet">
            <code>bound {bound}</code> prevents further steps.
          </p>
        ))}
      </div>
    </section>
  );
}
