// Shows a link that holds the text.

import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { TOO_LARGE, formatLink } from './link.ts';

export function Share({ text }: { text: string }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <button type="button" onClick={() => setOpen(true)}>
        Share
      </button>
      {isOpen ? <LinkDialog fragment={formatLink(text)} close={() => setOpen(false)} /> : null}
    </>
  );
}

function LinkDialog({ fragment, close }: { fragment: string | null; close: () => void }) {
  const [status, setStatus] = useState('');
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    dialog.current?.showModal();
    // The browser's Back button can hide the workbench. Its dialog would then invisibly block the debugger.
    addEventListener('hashchange', close);
    return () => removeEventListener('hashchange', close);
  }, []);

  const link = fragment && new URL(fragment, location.href).href;
  const copy = async (link: string) => {
    try {
      await navigator.clipboard.writeText(link);
      setStatus('Copied.');
    } catch {
      setStatus('The browser denied access to the clipboard. Copy the link from the field above.');
    }
  };
  return (
    <dialog ref={dialog} class="share" onClose={close} aria-label="Share">
      <h2>A link to this model</h2>
      {link ? (
        <>
          <p>The link contains the whole text, so nothing is uploaded. After an edit, you need a new link.</p>
          <input
            readOnly
            aria-label="Link"
            value={link}
            onFocus={({ currentTarget }) => currentTarget.select()}
          />
        </>
      ) : (
        <p>{TOO_LARGE} Download it, and send the file instead.</p>
      )}
      <form method="dialog">
        {link ? (
          <button type="button" class="main" autofocus onClick={() => copy(link)}>
            Copy
          </button>
        ) : null}
        <button>Close</button>
        <span class="quiet" role="status">
          {status}
        </span>
      </form>
    </dialog>
  );
}
