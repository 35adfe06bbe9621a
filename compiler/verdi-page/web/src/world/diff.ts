// Compares two values, and finds the smallest parts that differ.

import type { Part, Value } from './value.ts';

export type Diff =
  | { kind: 'same' | 'added' | 'removed'; value: Value }
  | { kind: 'replaced'; value: Value; old: Value }
  /** The same collection or constructor, with some parts changed. */
  | { kind: 'edited'; value: Value; parts: DiffPart[] };

export interface DiffPart {
  label: string | null;
  diff: Diff;
}

const whole =
  (kind: 'same' | 'added' | 'removed') =>
  (part: Part): DiffPart => ({ label: part.label, diff: { kind, value: part.value } });

const compared = (old: Part | undefined, part: Part): DiffPart =>
  old ? { label: part.label, diff: diff(old.value, part.value) } : whole('added')(part);

/** Matches parts by a unique key. Both lists are in the same order, so removed parts keep their places. */
function byKey(old: Part[], now: Part[], key: (part: Part) => string | null): DiffPart[] {
  const kept = new Set(now.map(key));
  const before = new Map(old.map((part) => [key(part), part]));
  const found: DiffPart[] = [];
  let next = 0;
  const addRemoved = () => {
    for (let part = old[next]; part && !kept.has(key(part)); part = old[++next])
      found.push(whole('removed')(part));
  };
  addRemoved();
  for (const part of now) {
    const known = before.get(key(part));
    found.push(compared(known, part));
    if (known) next++;
    addRemoved();
  }
  return found;
}

/** The number of elements at the start of two lists that are equal. */
function commonStart(old: Part[], now: Part[]): number {
  const at = old.findIndex((part, at) => part.value.text !== now[at]?.value.text);
  return at < 0 ? old.length : at;
}

/** Matches the elements of lists by position, after skipping those that are equal at both ends. */
function byPosition(old: Part[], now: Part[]): DiffPart[] {
  const start = commonStart(old, now);
  const end = commonStart(old.slice(start).reverse(), now.slice(start).reverse());
  const [gone, come] = [old.slice(start, old.length - end), now.slice(start, now.length - end)];
  const middle =
    gone.length === come.length
      ? come.map((part, at) => compared(gone[at], part))
      : [...gone.map(whole('removed')), ...come.map(whole('added'))];
  return [
    ...now.slice(0, start).map(whole('same')),
    ...middle,
    ...now.slice(now.length - end).map(whole('same')),
  ];
}

function matched(old: Value, now: Value): DiffPart[] {
  if (now.open === 'set[') return byKey(old.parts, now.parts, (part) => part.value.text);
  if (now.open === 'map[') return byKey(old.parts, now.parts, (part) => part.label);
  return byPosition(old.parts, now.parts);
}

export function diff(old: Value, value: Value): Diff {
  if (old.text === value.text) return { kind: 'same', value };
  if (value.open === '' || old.open !== value.open) return { kind: 'replaced', value, old };
  return { kind: 'edited', value, parts: matched(old, value) };
}

/** The parts of a value, with what happened to each. */
export const partsOf = (diff: Diff): DiffPart[] =>
  diff.kind === 'edited' ? diff.parts : diff.value.parts.map(whole('same'));
