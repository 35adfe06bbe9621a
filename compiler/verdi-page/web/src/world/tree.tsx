// A value with its changes marked: on one line if it fits, and otherwise as a tree.

import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { type Diff, type DiffPart, partsOf } from './diff.ts';
import { closing } from './value.ts';

/** An unchanged value with more parts than this starts collapsed. */
const OPEN_PARTS_MAX = 6;
/** How many unchanged parts are listed at first, and how many more on request. */
const AT_ONCE = 50;
/** A value that is no longer than this wraps in a narrow column, instead of becoming a tree. */
const SHORT = 32;
/** The indentation of a level, in characters. */
const INDENT = 2;

const prefix = (label: string | null): string => (label === null ? '' : `${label}: `);

/** The number of characters that a part needs on one line. */
function length({ label, diff }: DiffPart): number {
  const own = prefix(label).length;
  if (diff.kind === 'replaced') return own + diff.old.text.length + 1 + diff.value.text.length;
  if (diff.kind !== 'edited') return own + diff.value.text.length;
  return diff.parts.reduce((sum, part) => sum + length(part) + 2, own + diff.value.open.length - 1);
}

function Marked({ diff, children }: { diff: Diff; children: ComponentChildren }) {
  if (diff.kind === 'added') return <ins>{children}</ins>;
  return diff.kind === 'removed' ? <del>{children}</del> : <>{children}</>;
}

const Label = ({ label }: { label: string | null }) =>
  label === null ? null : <span class="quiet">{prefix(label)}</span>;

function Line({ label, diff }: DiffPart) {
  return (
    <Marked diff={diff}>
      <Label label={label} />
      {diff.kind === 'replaced' ? (
        <>
          <del>{diff.old.text}</del> <ins>{diff.value.text}</ins>
        </>
      ) : diff.kind === 'edited' ? (
        <>
          {diff.value.open}
          {diff.parts.map((part, at) => [at > 0 ? ', ' : '', <Line key={at} {...part} />])}
          {closing(diff.value)}
        </>
      ) : (
        diff.value.text
      )}
    </Marked>
  );
}

interface TreeProps extends DiffPart {
  /** The number of characters that fit on a line. */
  room: number;
  depth?: number;
  /** Whether it is part of a value that was added or removed as a whole. Opening all of those would hide the rest of the world. */
  isInNew?: boolean;
}

export function Tree({ label, diff, room, depth = 0, isInNew = false }: TreeProps) {
  if (length({ label, diff }) <= Math.max(room, SHORT)) return <Line label={label} diff={diff} />;
  if (diff.kind !== 'replaced')
    return partsOf(diff).length > 0 ? (
      <Branch label={label} diff={diff} room={room} depth={depth} isInNew={isInNew} />
    ) : (
      <Line label={label} diff={diff} />
    );
  if (diff.old.parts.length + diff.value.parts.length === 0) return <Line label={label} diff={diff} />;
  return (
    <>
      <div>
        <Tree label={label} diff={{ kind: 'removed', value: diff.old }} room={room} depth={depth} />
      </div>
      <Tree label={label} diff={{ kind: 'added', value: diff.value }} room={room} depth={depth} />
    </>
  );
}

function Branch({ label, diff, room, depth, isInNew }: Required<TreeProps>) {
  // The user's choice lasts while they step, except that it never hides a change that comes later.
  const [choice, setChoice] = useState<{ open: boolean; text: string } | null>(null);
  const [most, setMost] = useState(AT_ONCE);
  const { text, open: opening } = diff.value;
  const parts = partsOf(diff);
  const changed = diff.kind === 'edited' || (diff.kind === 'added' && (depth === 0 || room >= SHORT));
  const open =
    changed && choice?.text !== text
      ? true
      : (choice?.open ?? (depth < 2 && parts.length <= OPEN_PARTS_MAX && diff.kind === 'same' && !isInNew));
  const listed = parts
    .map((part, at) => ({ part, at }))
    .filter(({ part, at }) => at < most || part.diff.kind !== 'same');
  const count = diff.value.parts.length;
  return (
    <Marked diff={diff}>
      <button
        type="button"
        class="twisty"
        aria-expanded={open}
        title={open ? undefined : text}
        onClick={() => setChoice({ open: !open, text })}
      >
        <Label label={label} />
        {opening}
        <span class={!open && diff.kind === 'edited' ? 'changed' : 'quiet'}>
          {opening.endsWith('(') ? '…' : `${count} ${count === 1 ? 'item' : 'items'}`}
        </span>
        {closing(diff.value)}
      </button>
      {open ? (
        <ul class="parts">
          {listed.map(({ part, at }) => (
            <li key={part.label ?? at}>
              <Tree
                {...part}
                room={room - INDENT}
                depth={depth + 1}
                isInNew={diff.kind === 'added' || diff.kind === 'removed'}
              />
            </li>
          ))}
          {listed.length < parts.length ? (
            <li>
              <button type="button" class="link" onClick={() => setMost(most + AT_ONCE)}>
                {parts.length - listed.length} more unchanged
              </button>
            </li>
          ) : null}
        </ul>
      ) : null}
    </Marked>
  );
}
