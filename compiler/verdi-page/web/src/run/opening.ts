// Opens the page on the counterexample that `verdic check` shows.

import { useEffect, useState } from 'preact/hooks';
import type { Address, Navigate } from '../address.ts';
import { ask } from '../api.ts';

/**
 * Navigates to a counterexample if the address names no run. The first world is shown during the search, and a user who takes a step from there
 * keeps their own run. Until then, each `version` of the program is searched again. Returns a notice about the search.
 */
export function useOpening(
  { check, path }: Address,
  version: number | undefined,
  replace: Navigate,
  fail: (error: Error) => void,
): string | null {
  const [notice, setNotice] = useState<string | null>(null);
  const searches = path === null;

  useEffect(() => {
    setNotice(searches ? 'Searching for a counterexample…' : null);
    if (!searches || version === undefined) return;
    let current = true;
    const open = async () => {
      const { found, decided } = await ask('opening', { check });
      if (!current) return;
      setNotice(
        decided
          ? null
          : 'A short search found no counterexample. You can run the full search under “Results”.',
      );
      if (found) replace((address) => (address.path === null && address.check === check ? found : {}));
    };
    open().catch((error: Error) => {
      if (!current) return;
      setNotice(null);
      fail(error);
    });
    return () => {
      current = false;
    };
  }, [check, searches, version]);

  return notice;
}
