// Two parts of the page, with a divider that the mouse and the keyboard can move. The browser remembers its place.

import type { ComponentChild } from 'preact';
import { useRef } from 'preact/hooks';
import { useStored } from './stored.ts';

/** Each part keeps at least this share of the room. Shares are percentages. */
const SHARE_MIN = 10;
const SHARE_PER_KEY = 5;

const KEYS = { row: ['ArrowLeft', 'ArrowRight'], column: ['ArrowUp', 'ArrowDown'] };

interface SplitProps {
  /** What the divider resizes. */
  name: string;
  direction: 'row' | 'column';
  /** That of the first part, until the user changes it. */
  share: number;
  /** A part that is `null` leaves all room to the other. */
  children: [ComponentChild, ComponentChild];
}

function Part({ share, children }: { share: number; children: ComponentChild }) {
  return children ? (
    <div class="part" style={{ '--share': share }}>
      {children}
    </div>
  ) : null;
}

export function Split({ name, direction, share: usual, children: [first, second] }: SplitProps) {
  const [[stored], store] = useStored(`size of ${name}`);
  const share: number = Number(stored) || usual;
  const whole = useRef<HTMLDivElement>(null);
  const resize = (share: number) => store([String(Math.min(100 - SHARE_MIN, Math.max(SHARE_MIN, share)))]);

  const drag = (event: PointerEvent) => {
    const box: DOMRect | undefined = whole.current?.getBoundingClientRect();
    if (!box || !(event.currentTarget as Element).hasPointerCapture(event.pointerId)) return;
    const [x, y] = [event.clientX - box.left, event.clientY - box.top];
    resize(100 * (direction === 'row' ? x / box.width : y / box.height));
  };
  const press = (event: KeyboardEvent) => {
    const key: number = KEYS[direction].indexOf(event.key);
    if (key < 0) return;
    // The same keys would move the cursor.
    event.stopPropagation();
    event.preventDefault();
    resize(share + (key === 0 ? -SHARE_PER_KEY : SHARE_PER_KEY));
  };
  const grab = (event: PointerEvent) => {
    // A divider with the focus would take the arrow keys from the cursor.
    event.preventDefault();
    (event.currentTarget as Element).setPointerCapture(event.pointerId);
  };

  return (
    <div ref={whole} class={`split ${direction}`}>
      <Part share={share}>{first}</Part>
      {first && second ? (
        <div
          class="divider"
          role="separator"
          tabIndex={0}
          title="Drag to resize. Double-click to reset."
          aria-label={`Size of ${name}`}
          aria-orientation={direction === 'row' ? 'vertical' : 'horizontal'}
          aria-valuenow={Math.round(share)}
          onPointerDown={grab}
          onPointerMove={drag}
          onKeyDown={press}
          onDblClick={() => store([])}
        />
      ) : null}
      <Part share={100 - share}>{second}</Part>
    </div>
  );
}
