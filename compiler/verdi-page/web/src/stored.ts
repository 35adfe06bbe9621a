// Lists that the browser remembers.

import { useMemo, useState } from 'preact/hooks';

// A browser may deny access to its storage, for example to a file in a preview. The list then lasts as long as the page.
function load(key: string): string[] {
  try {
    return JSON.parse(localStorage.getItem(key) ?? '[]') as string[];
  } catch {
    return [];
  }
}

/** The list that is stored under a key, and a function that replaces it. */
export function useStored(key: string) {
  const [changed, setChanged] = useState<Record<string, string[]>>({});
  const loaded = useMemo(() => load(key), [key]);
  const store = (list: string[]) => {
    setChanged({ ...changed, [key]: list });
    try {
      localStorage.setItem(key, JSON.stringify(list));
    } catch {}
  };
  return [changed[key] ?? loaded, store] as const;
}
