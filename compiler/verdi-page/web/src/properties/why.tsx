// The explanation of a violation.

import type { Ending, Explanation } from '../api.ts';
import type { Frame } from '../run/walk.ts';
import { Code } from '../source/code.tsx';
import { History, type Visit, truthMark } from './history.tsx';

interface WhyProps {
  why: Explanation | Ending;
  frame: Frame;
  visit: Visit;
}

/** A line of an explanation. Code is highlighted, and the steps that it mentions are links. Strings stay as they are. */
export function Detail({ text, frame, visit }: Omit<WhyProps, 'why'> & { text: string }) {
  const parts = text
    .split(/("(?:[^"\\]|\\.)*"|`(?:"(?:[^"\\]|\\.)*"|[^`"])*`|\bstep \d+)/)
    .map((part, at) => {
      if (at % 2 === 0 || part.startsWith('"')) return part;
      if (part.startsWith('`')) return <Code key={at} text={part.slice(1, -1)} />;
      return (
        <button
          key={at}
          type="button"
          class="link"
          onClick={() => visit(Number(part.slice('step '.length)) + frame.run.uncounted)}
        >
          {part}
        </button>
      );
    });
  return <>{parts}</>;
}

/** Whether a line of an explanation has the values of the quantified variables. */
const isBindings = (detail: string): boolean => detail.startsWith('for ');

export function Why({ why, frame, visit }: WhyProps) {
  return (
    <div class="why">
      <p>
        {why.headline} <span class="quiet">{why.details.find(isBindings)}</span>
      </p>
      {('parts' in why ? why.parts : []).map(({ text, truth }, at) => {
        const marks = truth.map(truthMark);
        return (
          <div key={at} class="property">
            <Code text={text} />
            <span class={`verdict ${marks[frame.at]?.look}`}>{marks[frame.at]?.word}</span>
            <History name={text} marks={marks} frame={frame} visit={visit} />
          </div>
        );
      })}
      <ul>
        {why.details.map((detail, at) =>
          isBindings(detail) ? null : (
            <li key={at}>
              <Detail text={detail} frame={frame} visit={visit} />
            </li>
          ),
        )}
      </ul>
    </div>
  );
}
