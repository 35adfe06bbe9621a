// The last check of the open model.

import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { printable } from '../printable.ts';
import type { Engine } from './engine/engine.ts';
import type { Report } from './engine/protocol.ts';

/** A new `generation` is another model. It ends the check, and clears the report. */
export function useChecking(engine: Engine, text: string, generation: number) {
  const [checked, setChecked] = useState<{ text: string; report: Report } | null>(null);
  // A check that has been replaced still reports its end.
  const latestId = useRef(0);

  useLayoutEffect(
    () => () => {
      latestId.current++;
      engine.stop();
      setChecked(null);
    },
    [generation],
  );

  const [isLoading, setLoading] = useState(true);
  useLayoutEffect(() => {
    Promise.allSettled([engine.ready]).then(() => setLoading(false));
  }, []);

  const start = () => {
    const id = ++latestId.current;
    const show = (report: Report) => {
      if (id === latestId.current) setChecked({ text, report: printable(report) });
    };
    engine.setSource(text);
    engine.check(show).then(show);
  };
  return {
    report: checked?.report ?? null,
    isStale: checked !== null && checked.text !== text,
    isLoading,
    start,
  };
}
