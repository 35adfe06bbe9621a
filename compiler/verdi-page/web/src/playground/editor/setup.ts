// What the editor can do, and its keys.

import { defaultKeymap, history, historyKeymap, indentWithTab } from '@codemirror/commands';
import { bracketMatching, indentOnInput } from '@codemirror/language';
import { nextDiagnostic } from '@codemirror/lint';
import { searchKeymap } from '@codemirror/search';
import {
  EditorView,
  highlightActiveLine,
  highlightSpecialChars,
  keymap,
  lineNumbers,
} from '@codemirror/view';
import { FORMATTING } from '../../printable.ts';
import { verdi } from './language.ts';
import { theme } from './theme.ts';

export const setup = [
  verdi,
  theme,
  lineNumbers(),
  history(),
  indentOnInput(),
  bracketMatching(),
  highlightActiveLine(),
  highlightSpecialChars({ addSpecialChars: FORMATTING }),
  EditorView.lineWrapping,
  EditorView.contentAttributes.of({
    'aria-label': 'Source',
    'aria-describedby': 'editor-keys',
    tabindex: '0',
  }),
  keymap.of([
    // The page uses this key for Check.
    ...defaultKeymap.filter(({ key }) => key !== 'Mod-Enter'),
    ...historyKeymap,
    ...searchKeymap,
    indentWithTab,
    { key: 'F8', run: nextDiagnostic },
  ]),
];
