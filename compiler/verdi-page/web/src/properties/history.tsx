// A value along the run: a square for each world, which moves the cursor there.

import type { Frame } from '../run/walk.ts';

/** In a run with more worlds than this, consecutive worlds with the same value share a square. */
const WORLDS_MAX = 60;

export type Visit = (at: number) => void;

/** A value in words, and the class of its square. */
export interface Mark {
  word: string;
  look: 'good' | 'bad' | 'open' | 'unknown' | 'changes' | 'same';
}

/** Worlds of a run that have the same value, by the lengths of their paths. */
interface Stretch extends Mark {
  first: number;
  last: number;
}

export const UNKNOWN: Mark = { word: 'unknown', look: 'unknown' };

/** The mark of a condition that may well be false. */
export const truthMark = (truth: boolean | null): Mark =>
  truth === null ? UNKNOWN : { word: String(truth), look: truth ? 'good' : 'open' };

/** If there are too many stretches, returns those around the world at the `cursor`. */
export function stretches(marks: readonly Mark[], cursor = marks.length - 1): Stretch[] {
  const found: Stretch[] = [];
  marks.forEach((mark, at) => {
    const before = found.at(-1);
    if (marks.length > WORLDS_MAX && before?.word === mark.word) before.last = at;
    else found.push({ ...mark, first: at, last: at });
  });
  const current = found.findIndex(({ last }) => last >= cursor);
  const start = Math.max(0, Math.min(current - WORLDS_MAX / 2, found.length - WORLDS_MAX));
  return found.slice(start, start + WORLDS_MAX);
}

const when = (first: number, last: number): string =>
  first < last ? `after steps ${first} to ${last}` : first === 0 ? 'at the start' : `after step ${first}`;

export function History({
  name,
  marks,
  frame: { at, run },
  visit,
}: {
  name: string;
  marks: Mark[];
  frame: Frame;
  visit: Visit;
}) {
  return (
    <div class="history" role="group" aria-label={`${name} in each world`}>
      {stretches(marks.slice(run.uncounted), at - run.uncounted).map(({ word, look, first, last }) => {
        const text = `${when(first, last)}: ${word}`;
        const isCurrent = first <= at - run.uncounted && at - run.uncounted <= last;
        return (
          <button
            type="button"
            key={first}
            class={first === last ? look : `${look} many`}
            aria-current={isCurrent}
            aria-label={text}
            title={text}
            onClick={() => visit(first + run.uncounted)}
          />
        );
      })}
    </div>
  );
}
