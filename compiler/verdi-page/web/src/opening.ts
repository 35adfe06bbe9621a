// Opens the page on the counterexample that `verdic check` shows.

import { useEffect, useState } from 'preact/hooks';
import { type Address, wanted } from './address.ts';
import { ask } from './api.ts';

/**
 * Leads to a counterexample if the address names no world. The first world is shown during the search, and a visitor who has left it stays where they
 * are. Returns what to tell the visitor about the search.
 */
export function useOpening(move: (to: Partial<Address>) => void, fail: (error: Error) => void): string | null {
  const [notice, setNotice] = useState<string | null>(null);
  const hash = location.hash;

  useEffect(() => {
    const question = wanted(hash);
    setNotice(question && 'Searching for a counterexample…');
    if (!question) return;
    const open = async () => {
      const { found, decided } = await ask('opening', question);
      if (location.hash !== hash) return;
      setNotice(decided ? null : 'A short search has found no counterexample. “Results” runs the whole search.');
      if (found) move(found);
    };
    open().catch((error: Error) => {
      setNotice(null);
      fail(error);
    });
  }, [hash]);

  return notice;
}
