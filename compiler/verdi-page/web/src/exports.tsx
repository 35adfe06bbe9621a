// The run as a file: a chart, a trace for other tools, or a test for the program.

import { useEffect, useRef, useState } from 'preact/hooks';
import { type Property, type Run, ask } from './api.ts';
import { download } from './download.ts';

interface ExportsProps {
  run: Run;
  properties: Property[];
  /** Whether the run is from an earlier version of the program, in which the steps may have had other numbers. */
  isStale: boolean;
  fail: (error: Error) => void;
}

export function Exports({ run, properties, isStale, fail }: ExportsProps) {
  const [test, setTest] = useState<string | null>(null);
  const [property, setProperty] = useState('');
  const dialog = useRef<HTMLDialogElement>(null);
  const write = (name: string) => {
    setProperty(name);
    ask('test', name === '' ? run : { ...run, property: name }).then(({ text }) => setTest(text), fail);
  };
  useEffect(() => {
    if (test !== null && !dialog.current?.open) dialog.current?.showModal();
  }, [test]);
  const interesting =
    properties.find((property) => (property.truth.at(-1) ?? property.reach) === property.reach)?.name ?? '';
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
      <button type="button" disabled={isStale} onClick={() => write(interesting)}>
        Write a test
      </button>
      <dialog ref={dialog} onClose={() => setTest(null)} aria-label="Test">
        <h2>A test that takes these steps</h2>
        <p>Add this test to your program. It has been run and passes.</p>
        <label>
          It expects{' '}
          <select value={property} onChange={(event) => write(event.currentTarget.value)}>
            <option value="">only that the steps are possible</option>
            {properties.map((property) => (
              <option key={property.name} value={property.name}>
                that {property.name} is {property.truth.at(-1) ? 'true' : 'false'} at the end
              </option>
            ))}
          </select>
        </label>
        <pre tabIndex={0}>{test}</pre>
        <form method="dialog">
          <button
            type="button"
            class="main"
            onClick={() =>
              navigator.clipboard.writeText(test ?? '').then(() => dialog.current?.close(), fail)
            }
          >
            Copy
          </button>
          <button>Close</button>
        </form>
      </dialog>
    </div>
  );
}
