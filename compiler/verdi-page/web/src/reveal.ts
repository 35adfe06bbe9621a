// Scrolls inside a panel. Unlike `scrollIntoView`, this never scrolls the page.

/** How far to scroll so that a range is within a window. If the range is too large, its start is shown. */
export function distance(start: number, end: number, windowStart: number, windowEnd: number): number {
  return Math.min(start - windowStart, Math.max(0, end - windowEnd));
}

/** Scrolls a panel just enough to show the first element that matches a selector. `cover` is the size of what sticks to the panel's edges. */
export function reveal(panel: HTMLElement | null, selector: string, cover: { top: number; left: number }) {
  const target = panel?.querySelector(selector)?.getBoundingClientRect();
  if (!panel || !target) return;
  const { top, left } = panel.getBoundingClientRect();
  panel.scrollBy(
    distance(target.left, target.right, left + cover.left, left + panel.clientWidth),
    distance(target.top, target.bottom, top + cover.top, top + panel.clientHeight - 8),
  );
}
