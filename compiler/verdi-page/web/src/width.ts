// The room that an element has.

import { useLayoutEffect, useRef, useState } from 'preact/hooks';

/** An upper bound for the width of a character in the 12 px monospaced fonts of charts and values. */
export const CHARACTER_PX = 7.3;

/** A reference to put on an element, and the width of that element's content in pixels. */
export function useWidth<E extends HTMLElement>() {
  const ref = useRef<E>(null);
  const [width, setWidth] = useState(600);
  useLayoutEffect(() => {
    const element = ref.current;
    if (!element) return;
    const measure = () => setWidth(element.clientWidth);
    const observer = new ResizeObserver(measure);
    observer.observe(element);
    measure();
    return () => observer.disconnect();
  }, []);
  return [ref, width] as const;
}
