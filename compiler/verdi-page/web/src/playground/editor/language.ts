// Verdi in CodeMirror: the debugger's highlighter, indentation and comments.

import { indentService } from '@codemirror/language';
import { EditorState, RangeSetBuilder } from '@codemirror/state';
import { Decoration, EditorView } from '@codemirror/view';
import { tokens } from '../../source/tokens.ts';

const highlighting = EditorView.decorations.of(({ state, viewport }) => {
  const marks = new RangeSetBuilder<Decoration>();
  for (let at = viewport.from; at < viewport.to; at++) {
    const line = state.doc.lineAt(at);
    at = line.from;
    for (const { kind, text } of tokens(line.text)) {
      if (kind !== 'plain') marks.add(at, at + text.length, Decoration.mark({ class: kind }));
      at += text.length;
    }
    at = line.to;
  }
  return marks.finish();
});

const CLOSES = /^\s*[)\]}]/;

/** A line is indented like the previous one, more after an opening bracket, and less at a closing one. */
const indentation = indentService.of((context, position) => {
  const { from } = context.lineAt(position, 1);
  if (from === 0) return 0;

  let previous = context.lineAt(context.simulatedBreak === from ? from : from - 1, -1);
  while (previous.from > 0 && previous.text.trim() === '') previous = context.lineAt(previous.from - 1, -1);

  const code = tokens(previous.text).findLast(({ kind }) => kind !== 'comment')?.text ?? '';
  const levels = Number(/[([{]$/.test(code.trimEnd())) - Number(CLOSES.test(context.textAfterPos(from)));
  return Math.max(0, context.lineIndent(previous.from, -1) + levels * context.unit);
});

export const verdi = [
  highlighting,
  indentation,
  EditorState.languageData.of(() => [{ commentTokens: { line: '//' }, indentOnInput: /^\s*[)\]}]$/ }]),
];
