// Expressions that the user types, with their values along the run.

import { useRef, useState } from 'preact/hooks';
import type { Part } from '../api.ts';
import { useKeys } from '../keys.ts';
import type { Frame } from '../run/walk.ts';
import { Code } from '../source/code.tsx';
import { useEvaluation } from './evaluation.ts';
import { Mistake, Parts, Result } from './formula.tsx';
import { History, type Mark, UNKNOWN, type Visit, truthMark } from './history.tsx';

/** A condition is marked where it is true, and any other value where it changes. */
export function marksOf(worlds: readonly (Part | null)[]): Mark[] {
  return worlds.map((part, at): Mark => {
    if (!part) return UNKNOWN;
    if (part.value === undefined) return { word: `runtime error: ${part.fault}`, look: 'bad' };
    if (part.value === 'true' || part.value === 'false') return truthMark(part.value === 'true');
    const before = worlds[at - 1];
    return { word: part.value, look: before && before.value !== part.value ? 'changes' : 'same' };
  });
}

interface InputProps {
  text: string;
  setText: (text: string) => void;
  add: (text: string) => void;
}

export function ExpressionInput({ text, setText, add }: InputProps) {
  const input = useRef<HTMLInputElement>(null);
  useKeys({ e: () => input.current?.focus() });
  const submit = (event: Event) => {
    event.preventDefault();
    if (text.trim() !== '') add(text.trim());
    setText('');
    // The arrow keys move the cursor again.
    input.current?.blur();
  };
  return (
    <form onSubmit={submit}>
      <input
        ref={input}
        type="text"
        aria-label="Expression"
        aria-keyshortcuts="e"
        placeholder="Type an expression"
        autocapitalize="off"
        autocomplete="off"
        spellcheck={false}
        value={text}
        onInput={(event) => setText(event.currentTarget.value)}
        onKeyDown={(event) => event.key === 'Escape' && event.currentTarget.blur()}
      />
    </form>
  );
}

interface ExpressionProps {
  text: string;
  frame: Frame;
  visit: Visit;
  edit: () => void;
  remove: () => void;
}

export function Expression({ text, frame, visit, edit, remove }: ExpressionProps) {
  const evaluation = useEvaluation(frame, { expression: text });
  const [isOpen, setOpen] = useState(false);
  const worlds = evaluation && 'worlds' in evaluation ? evaluation.worlds : [];
  const part = worlds[frame.at];
  return (
    <div role="group" aria-label={text}>
      <div class="property">
        <button type="button" class="pin" aria-label={`Remove ${text}`} title="Remove" onClick={remove}>
          ✕
        </button>
        <button type="button" class="pin" aria-label={`Edit ${text}`} title="Edit" onClick={edit}>
          ✎
        </button>
        {part?.parts.length ? (
          <button type="button" class="twisty" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
            <Code text={text} />
          </button>
        ) : (
          <Code text={text} />
        )}
        {part ? <Result part={part} before={worlds[frame.at - 1]} /> : null}
        {worlds.length > 0 ? (
          <History name={text} marks={marksOf(worlds)} frame={frame} visit={visit} />
        ) : null}
      </div>
      {evaluation && 'error' in evaluation ? <Mistake {...evaluation} /> : null}
      {part && isOpen ? (
        <div class="formula">
          <Parts of={part} />
        </div>
      ) : null}
    </div>
  );
}
