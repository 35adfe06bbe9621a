// The run as a test for the program.

import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { type Run, type WrittenTest, ask } from './api.ts';

/** The answer to the last question. Until it has arrived, the dialog shows no test. */
type Outcome = { text: string } | { error: string } | null;

/** It is open as long as it is mounted. */
export function TestDialog({ run, close }: { run: Run; close: () => void }) {
  const [outcome, setOutcome] = useState<Outcome>(null);
  const [first, setFirst] = useState<WrittenTest | null>(null);
  const [chosen, setChosen] = useState<{ property?: string | null }>({});
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => dialog.current?.showModal(), []);

  const fail = ({ message }: Error) => setOutcome({ error: message });
  useEffect(() => {
    let current = true;
    const show = (test: WrittenTest) => {
      setFirst((first) => first ?? test);
      setOutcome(test);
    };
    ask('test', { ...run, ...chosen }).then(
      (test) => current && show(test),
      (error: Error) => current && fail(error),
    );
    return () => {
      current = false;
    };
  }, [chosen]);
  const choose = (name: string) => {
    setOutcome(null);
    setChosen({ property: name === '' ? null : name });
  };

  const text: string | null = outcome && 'text' in outcome ? outcome.text : null;
  return (
    <dialog ref={dialog} onClose={close} aria-label="Test">
      <h2>A test that takes these steps</h2>
      {first ? (
        <label>
          It expects{' '}
          <select
            value={{ ...first, ...chosen }.property ?? ''}
            onChange={(event) => choose(event.currentTarget.value)}
          >
            <option value="">only that the steps are possible</option>
            {first.expectations.map(({ property, holds }) => (
              <option key={property} value={property}>
                that {property} is {String(holds)} at the end
              </option>
            ))}
          </select>
        </label>
      ) : null}
      {outcome === null ? <p role="status">Writing…</p> : null}
      {outcome && 'error' in outcome ? (
        <p class="bad" role="alert">
          {outcome.error}
        </p>
      ) : null}
      {text === null ? null : (
        <>
          <p>Add this test to your program. It has been run and passes.</p>
          <pre tabIndex={0}>{text}</pre>
        </>
      )}
      <form method="dialog">
        <button
          type="button"
          class="main"
          disabled={text === null}
          onClick={() => navigator.clipboard.writeText(text ?? '').then(() => dialog.current?.close(), fail)}
        >
          Copy
        </button>
        <button>Close</button>
      </form>
    </dialog>
  );
}
