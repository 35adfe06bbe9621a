// The editor, the verdicts, and the controls above them.

import { useLayoutEffect, useRef } from 'preact/hooks';
import { download } from '../download.ts';
import { useChecking } from './checking.ts';
import { hasUnsaved, isTemplate } from './drafts.ts';
import { Editor, FILE_NAME } from './editor/editor.tsx';
import type { Engine } from './engine/engine.ts';
import type { Template } from './engine/protocol.ts';
import { Menu } from './menu.tsx';
import { Share } from './share.tsx';
import { Verdicts } from './verdicts.tsx';
import type { Workspace } from './workspace.ts';

interface WorkbenchProps {
  engine: Engine;
  templates: Template[];
  workspace: Workspace;
  isVisible: boolean;
}

function Notices({
  templates,
  workspace: { notice, dismiss },
}: Pick<WorkbenchProps, 'templates' | 'workspace'>) {
  return (
    <div class="notices" role="alert">
      {templates.length === 0 ? (
        <p class="error">The templates could not be loaded. Reload the page to try again.</p>
      ) : null}
      {hasUnsaved() ? (
        <p class="error">
          The browser’s storage is full or disabled. Download your text before you close this page.
        </p>
      ) : null}
      {notice ? (
        <p class="notice">
          {notice}{' '}
          <button type="button" class="link" onClick={dismiss}>
            Dismiss
          </button>
        </p>
      ) : null}
    </div>
  );
}

function FileActions({ workspace: { draft, remove } }: { workspace: Workspace }) {
  return (
    <div class="actions">
      <Share text={draft.text} />
      <button type="button" onClick={() => download(FILE_NAME, draft.text, 'application/octet-stream')}>
        Download
      </button>
      <button
        type="button"
        disabled={isTemplate(draft)}
        onClick={() => confirm('Delete this draft? This cannot be undone.') && remove()}
      >
        Delete
      </button>
    </div>
  );
}

export function Workbench({ engine, templates, workspace, isVisible }: WorkbenchProps) {
  const { draft, generation } = workspace;
  const { start, ...checking } = useChecking(engine, draft.text, generation);
  const isRunning = checking.report?.status === 'running';

  // On a small screen, the verdicts are below the editor.
  const main = useRef<HTMLElement>(null);
  const check = () => {
    start();
    main.current?.querySelector('.verdicts')?.scrollIntoView();
  };

  useLayoutEffect(() => {
    const press = (event: KeyboardEvent) => {
      if (!isVisible || event.key !== 'Enter' || !(event.ctrlKey || event.metaKey)) return;
      event.preventDefault();
      if (!event.repeat) check();
    };
    addEventListener('keydown', press);
    return () => removeEventListener('keydown', press);
  });

  return (
    <>
      <header>
        <h1>
          Verdi <span>playground</span>
        </h1>
        <p class="checks">
          <Menu templates={templates} current={draft} open={workspace.open} />
        </p>
        <nav aria-label="Pages">
          <a href="#check=0">Debugger</a>
          <a href="../playground.html">Help</a>
          <a href="../index.html">Book</a>
        </nav>
      </header>
      <Notices templates={templates} workspace={workspace} />
      <main ref={main}>
        <div class="toolbar">
          <button type="button" class="main" aria-keyshortcuts="Control+Enter Meta+Enter" onClick={check}>
            Check
          </button>
          <button type="button" aria-disabled={!isRunning} onClick={() => isRunning && engine.stop()}>
            Stop
          </button>
          <FileActions workspace={workspace} />
        </div>
        <Editor key={generation} engine={engine} text={draft.text} edit={workspace.edit} />
        <Verdicts {...checking} />
      </main>
    </>
  );
}
