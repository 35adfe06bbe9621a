// The run as a file: a chart, a trace for other tools, or a test for the program.

import { useState } from 'preact/hooks';
import { type Run, ask } from './api.ts';
import { download } from './download.ts';
import { TestDialog } from './test-dialog.tsx';

interface ExportsProps {
  run: Run;
  /** Whether the run is from an earlier version of the program, in which the steps may have had other numbers. */
  isStale: boolean;
  fail: (error: Error) => void;
}

export function Exports({ run, isStale, fail }: ExportsProps) {
  const [isWriting, setWriting] = useState(false);
  // A test of an earlier version may no longer pass.
  if (isStale && isWriting) setWriting(false);

  return (
    <div class="exports">
      <button
        type="button"
        disabled={isStale}
        onClick={() => ask('chart', run).then(({ text }) => download('run.svg', text, 'image/svg+xml'), fail)}
      >
        Save chart
      </button>
      <button
        type="button"
        disabled={isStale}
        onClick={() =>
          ask('itf', run).then(({ text }) => download('run.itf.json', text, 'application/json'), fail)
        }
      >
        Save as ITF
      </button>
      <button type="button" disabled={isStale} onClick={() => setWriting(true)}>
        Write a test
      </button>
      {isWriting ? <TestDialog run={run} close={() => setWriting(false)} /> : null}
    </div>
  );
}
