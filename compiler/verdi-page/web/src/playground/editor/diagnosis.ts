// The compiler's diagnostics, renewed whenever the user pauses.

import { useEffect, useState } from 'preact/hooks';
import type { Engine } from '../engine/engine.ts';
import type { Diagnostic } from '../engine/protocol.ts';

const PAUSE_MS = 300;

export interface Diagnosis {
  /** The text that the positions refer to. It lags behind the editor while the user types. */
  text: string;
  diagnostics: Diagnostic[];
  /** Why the compiler gave no answer. */
  failure: string | null;
}

/** `null` until the compiler has answered for the first time. */
export function useDiagnosis(engine: Engine, text: string): Diagnosis | null {
  const [diagnosis, setDiagnosis] = useState<Diagnosis | null>(null);
  useEffect(() => {
    let isCurrent = true;
    const diagnose = () =>
      engine.diagnose(text).then(
        (diagnostics) => isCurrent && setDiagnosis({ text, diagnostics, failure: null }),
        (error: Error) => isCurrent && setDiagnosis({ text, diagnostics: [], failure: error.message }),
      );
    const timer = setTimeout(diagnose, PAUSE_MS);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [text]);
  return diagnosis;
}
