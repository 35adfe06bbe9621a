// The part of the address after `#`. It names a run and a position in it, so that links and the browser's history work.

import { useCallback, useEffect, useRef, useState } from 'preact/hooks';
import type { Firing, Path } from './api.ts';

export const TABS = ['explore', 'results', 'source', 'ladder', 'proofs'] as const;

export type Tab = (typeof TABS)[number];

export interface Address {
  /** `null` stands for any check that has a counterexample. */
  check: number | null;
  /** The network and the bounds that replace those of the check, in a run from the fault ladder. */
  under: string | null;
  bounds: readonly string[];
  /** The arguments that replace those of `clocks`, in a run with a shorter tick. */
  clocks: string | null;
  /** The run. `null` asks for a counterexample. */
  path: Path | null;
  /** The number of steps before the cursor. `null` is the end of the run. */
  at: number | null;
  tab: Tab;
}

const number = (text: string | null): number | null =>
  text !== null && /^\d{1,16}$/.test(text) ? Number(text) : null;

function parsePath(text: string): Path {
  const steps = text.split('.').filter(Boolean).map(number);
  return steps.every((step) => step !== null) ? steps : [];
}

/** Reads an address, and ignores the parts that are malformed. */
export function parse(hash: string): Address {
  const fields = new URLSearchParams(hash.replace(/^#/, ''));
  const steps = fields.get('steps');
  const path = steps === null ? null : parsePath(steps);
  const at = number(fields.get('at'));
  return {
    check: number(fields.get('check')),
    under: path && fields.get('under'),
    bounds: path ? fields.getAll('bound') : [],
    clocks: path && fields.get('clocks'),
    path,
    at: path && at !== null && at < path.length ? at : null,
    tab: TABS.find((tab) => tab === fields.get('tab')) ?? 'explore',
  };
}

export function format({ check, under, bounds, clocks, path, at, tab }: Address): string {
  const fields = [
    check !== null && `check=${check}`,
    path && under !== null && `under=${encodeURIComponent(under)}`,
    ...(path ? bounds.map((bound) => `bound=${encodeURIComponent(bound).replace('%3D', '=')}`) : []),
    path && clocks !== null && `clocks=${encodeURIComponent(clocks).replaceAll('%3D', '=')}`,
    path && `steps=${path.join('.')}`,
    path && at !== null && at < path.length && `at=${at}`,
    tab !== 'explore' && `tab=${tab}`,
  ];
  return `#${fields.filter(Boolean).join('&')}`;
}

/** Changes the address. A function receives the latest address, which may be newer than the one that is rendered. */
export type Navigate = (change: Partial<Address> | ((address: Address) => Partial<Address>)) => void;

/** What the numbers of an address stood for. Each entry of the browser's history keeps this, also across a reload. */
export interface Meaning {
  /** Identifies the program in which the check and the steps had these numbers. */
  version: string;
  check: number;
  title: string;
  system: string;
  path: Path;
  steps: Firing[];
  /** The number of steps with which the path begins, and that the page does not count. */
  uncounted: number;
}

/** An entry of the browser's history. A new one has the meaning of the one before it, until its run has arrived. */
export interface Entry {
  address: Address;
  meaning: Meaning | null;
}

export interface Navigation extends Entry {
  /** Adds an entry to the history. */
  push: Navigate;
  /** Changes the address of the current entry. */
  replace: Navigate;
  /** Changes the meaning of the current entry, and with it perhaps the address. */
  redefine: (meaning: Meaning | null, change?: Partial<Address>) => void;
}

/** The current entry. A link gives it no meaning, so it keeps that of the entry `before` if only the view differs. */
function readEntry(before: Entry | null): Entry {
  const address: Address = parse(location.hash);
  if (history.state) return { address, meaning: history.state as Meaning };

  const isSameRun: boolean = !!before && format({ ...before.address, tab: address.tab }) === format(address);
  const meaning: Meaning | null = isSameRun ? (before?.meaning ?? null) : null;
  if (meaning) history.replaceState(meaning, '');
  return { address, meaning };
}

export function useAddress(): Navigation {
  const [entry, setEntry] = useState(() => readEntry(null));
  // Browsers ignore very frequent changes of the history, so `location` can lag behind while a key is held.
  const latest = useRef(entry);
  useEffect(() => {
    const follow = () => setEntry((latest.current = readEntry(latest.current)));
    addEventListener('popstate', follow);
    return () => removeEventListener('popstate', follow);
  }, []);

  const write = (method: 'pushState' | 'replaceState', change: Partial<Address>, meaning: Meaning | null) => {
    const before: Entry = latest.current;
    const hash: string = format({ ...before.address, ...change });
    if (hash === format(before.address) && meaning === before.meaning) return;
    setEntry((latest.current = { address: parse(hash), meaning }));
    history[method](meaning, '', hash);
  };
  const navigate =
    (method: 'pushState' | 'replaceState'): Navigate =>
    (change) =>
      write(
        method,
        typeof change === 'function' ? change(latest.current.address) : change,
        latest.current.meaning,
      );

  return {
    ...entry,
    push: useCallback(navigate('pushState'), []),
    replace: useCallback(navigate('replaceState'), []),
    redefine: useCallback((meaning, change = {}) => write('replaceState', change, meaning), []),
  };
}
