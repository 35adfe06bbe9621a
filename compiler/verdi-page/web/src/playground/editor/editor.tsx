// The panel with the text and its problems.

import { type Diagnostic as Mark, setDiagnostics } from '@codemirror/lint';
import type { TransactionSpec } from '@codemirror/state';
import { EditorView } from '@codemirror/view';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { printable } from '../../printable.ts';
import type { Engine } from '../engine/engine.ts';
import type { Diagnostic } from '../engine/protocol.ts';
import { useDiagnosis } from './diagnosis.ts';
import { Problems } from './problems.tsx';
import { setup } from './setup.ts';

export const FILE_NAME = 'model.verdi';

const markOf = ({ from, to, severity, message, label }: Diagnostic): Mark => ({
  from,
  to,
  severity: severity === 'note' ? 'info' : severity,
  message: printable(label ? `${message}\n${label}` : message),
});

interface EditorProps {
  engine: Engine;
  /** Once mounted, the editor owns the text, and reports each change to `edit`. */
  text: string;
  edit: (text: string) => void;
}

export function Editor({ engine, text, edit }: EditorProps) {
  const parent = useRef<HTMLDivElement>(null);
  const view = useRef<EditorView | null>(null);
  const diagnosis = useDiagnosis(engine, text);

  useLayoutEffect(() => {
    const listener = EditorView.updateListener.of(
      ({ docChanged, state }) => docChanged && edit(state.doc.toString()),
    );
    view.current = new EditorView({ doc: text, extensions: [setup, listener] });
    parent.current?.append(view.current.dom);
    return () => view.current?.destroy();
  }, []);

  // The positions of a diagnosis are wrong in any other text.
  const diagnosedView = () => (view.current?.state.doc.toString() === diagnosis?.text ? view.current : null);
  useLayoutEffect(() => {
    const editor = diagnosedView();
    editor?.dispatch(setDiagnostics(editor.state, diagnosis?.diagnostics.map(markOf) ?? []));
  }, [diagnosis]);

  const apply = (transaction: TransactionSpec) => {
    diagnosedView()?.dispatch({ ...transaction, scrollIntoView: true });
    view.current?.focus();
  };
  return (
    <section class="panel editor" aria-label="Model">
      <div class="head">
        <h2>{FILE_NAME}</h2>
        <p class="options keys" id="editor-keys">
          <kbd>Esc</kbd> then <kbd>Tab</kbd> leaves the editor
        </p>
      </div>
      <div class="sheet" ref={parent} />
      <Problems diagnosis={diagnosis} apply={apply} />
    </section>
  );
}
