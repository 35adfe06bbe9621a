// Verdi code with syntax highlighting.

import { useMemo } from 'preact/hooks';
import { tokens } from './tokens.ts';

export function Code({ text }: { text: string }) {
  return useMemo(
    () => (
      <code>
        {tokens(text).map(({ kind, text }) => (kind === 'plain' ? text : <span class={kind}>{text}</span>))}
      </code>
    ),
    [text],
  );
}
