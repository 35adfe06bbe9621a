// CodeMirror in the page's colours, which follow the light or dark scheme.

import { EditorView } from '@codemirror/view';

const surface = { color: 'var(--text)', backgroundColor: 'var(--panel)', borderColor: 'var(--line)' };
const control = {
  font: 'inherit',
  color: 'inherit',
  background: 'var(--panel)',
  border: '1px solid var(--line)',
  borderRadius: '6px',
};
const underline = (colour: string) => ({
  backgroundImage: 'none',
  textDecoration: `underline wavy var(${colour})`,
  textDecorationSkipInk: 'none',
  textUnderlineOffset: '2px',
});

export const theme = EditorView.theme({
  '&': { height: '100%' },
  '&.cm-focused': { outline: 'none' },
  '.cm-scroller': { font: '12px/19px var(--mono)', scrollbarWidth: 'thin' },
  '.cm-content': { caretColor: 'var(--text)' },
  // Wrapped lines are indented as in the debugger's listing.
  '.cm-line': { paddingLeft: '9ch', textIndent: '-8ch' },
  '.cm-gutters': { ...surface, color: 'var(--quiet)', border: 'none' },
  '.cm-lineNumbers .cm-gutterElement': { minWidth: '5ch', paddingRight: '1ch' },
  '.cm-activeLine': { backgroundColor: 'transparent' },
  '&.cm-focused .cm-activeLine': { backgroundColor: 'var(--back)' },
  '.cm-specialChar': { color: 'var(--bad)' },
  '.cm-searchMatch': { backgroundColor: 'var(--open-back)' },
  '.cm-searchMatch-selected': { outline: '1px solid var(--open)' },
  '.cm-lintRange-error': underline('--bad'),
  '.cm-lintRange-warning': underline('--open'),
  '.cm-tooltip': { ...surface, maxWidth: 'min(560px, 90vw)' },
  '.cm-panels': surface,
  '.cm-button, .cm-textfield': control,
});
