// The playground shows the debugger if the address names a check, and the workbench otherwise.

import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { parse } from '../address.ts';
import { App } from '../app.tsx';
import { isNewTab } from './drafts.ts';
import type { Engine } from './engine/engine.ts';
import type { Template } from './engine/protocol.ts';
import { parseLink } from './link.ts';
import { Workbench } from './workbench.tsx';
import { useWorkspace } from './workspace.ts';

const NO_MODEL =
  'This address does not contain a model, so the debugger shows the one in your editor, which may be ' +
  'a different one. For a link to a model, press Share in the editor.';

const namesCheck = () => parse(location.hash).check !== null && parseLink(location.hash) === null;

function useIsDebugging(): boolean {
  const [isDebugging, setDebugging] = useState(namesCheck);
  useLayoutEffect(() => {
    const follow = () => setDebugging(namesCheck());
    addEventListener('hashchange', follow);
    return () => removeEventListener('hashchange', follow);
  }, []);
  return isDebugging;
}

export function Playground({ engine, templates }: { engine: Engine; templates: Template[] }) {
  const workspace = useWorkspace(templates);
  const isDebugging = useIsDebugging();
  // An address of the debugger that was bookmarked or sent to someone may be about another model.
  const [isModelGuessed, setModelGuessed] = useState(isNewTab);
  const lastFocused = useRef<HTMLElement | null>(null);

  useLayoutEffect(() => {
    if (isDebugging) {
      engine.setSource(workspace.draft.text);
      scrollTo(0, 0);
    } else {
      setModelGuessed(false);
      lastFocused.current?.focus();
    }
  }, [isDebugging]);

  const masthead = (
    <>
      <h1>
        Verdi <span>playground</span>
      </h1>
      <a href="#">
        <span aria-hidden="true">← </span>Editor
      </a>
    </>
  );
  return (
    <>
      {/* The workbench stays mounted, to keep its undo history and its verdicts. */}
      <div
        class="workbench"
        hidden={isDebugging}
        onFocusIn={({ target }) => (lastFocused.current = target as HTMLElement)}
      >
        <Workbench engine={engine} templates={templates} workspace={workspace} isVisible={!isDebugging} />
      </div>
      {isDebugging ? <App masthead={masthead} warning={isModelGuessed ? NO_MODEL : null} /> : null}
    </>
  );
}
