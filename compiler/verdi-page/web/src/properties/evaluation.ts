// Fetches the values of a property or expression in all worlds of the run.

import { useEffect, useState } from 'preact/hooks';
import { type Evaluation, type Formula, ask } from '../api.ts';
import { type Frame, modelKey } from '../run/walk.ts';

/** The values along the run of a frame; `null` until they have arrived. Moving the cursor needs no request. */
export function useEvaluation({ model, version, run: { path } }: Frame, formula: Formula): Evaluation | null {
  const key = JSON.stringify([version, modelKey(model), path, formula]);
  const [known, setKnown] = useState<{ key: string; evaluation: Evaluation } | null>(null);
  useEffect(() => {
    let current = true;
    ask('evaluate', { ...model, path, ...formula })
      .catch(({ message }: Error) => ({ error: { message, notes: [] } }))
      .then((evaluation) => current && setKnown({ key, evaluation }));
    return () => {
      current = false;
    };
  }, [key]);
  return known?.key === key ? known.evaluation : null;
}
