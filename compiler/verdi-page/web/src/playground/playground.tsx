// The playground shows the debugger if the address names a check, and the workbench otherwise.

import { useLayoutEffect, useRef } from 'preact/hooks';
import { useAddress } from '../address.ts';
import { App } from '../app.tsx';
import type { Engine } from './engine/engine.ts';
import type { Template } from './engine/protocol.ts';
import { Workbench } from './workbench.tsx';
import { useWorkspace } from './workspace.ts';

export function Playground({ engine, templates }: { engine: Engine; templates: Template[] }) {
  const workspace = useWorkspace(templates);
  const isDebugging = useAddress().address.check !== null;
  const lastFocused = useRef<HTMLElement | null>(null);

  useLayoutEffect(() => {
    if (isDebugging) {
      engine.setSource(workspace.draft.text);
      scrollTo(0, 0);
    } else {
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
      {isDebugging ? <App masthead={masthead} /> : null}
    </>
  );
}
