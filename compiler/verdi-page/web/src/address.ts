// The part of the address after `#`. It names a run and a position in it, so that links and the browser's history work.

import { useCallback, useEffect, useRef, useState } from 'preact/hooks';
import type { Path } from './api.ts';

export const TABS = ['explore', 'results', 'source', 'ladder', 'proofs'] as const;

export type Tab = (typeof TABS)[number];

export interface Address {
  /** `null` stands for any check that has a counterexample. */
  check: number | null;
  /** The network and the bounds that replace those of the check, in a run from the fault ladder. */
  under: string | null;
  bounds: readonly string[];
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
    path,
    at: path && at !== null && at < path.length ? at : null,
    tab: TABS.find((tab) => tab === fields.get('tab')) ?? 'explore',
  };
}

export function format({ check, under, bounds, path, at, tab }: Address): string {
  const fields = [
    check !== null && `check=${check}`,
    path && under !== null && `under=${encodeURIComponent(under)}`,
    ...(path ? bounds.map((bound) => `bound=${encodeURIComponent(bound).replace('%3D', '=')}`) : []),
    path && `steps=${path.join('.')}`,
    path && at !== null && at < path.length && `at=${at}`,
    tab !== 'explore' && `tab=${tab}`,
  ];
  return `#${fields.filter(Boolean).join('&')}`;
}

/** Changes the address. A function receives the latest address, which may be newer than the one that is rendered. */
export type Navigate = (change: Partial<Address> | ((address: Address) => Partial<Address>)) => void;

/** The current address. `push` adds an entry to the browser's history, and `replace` overwrites the current one. */
export function useAddress(): { address: Address; push: Navigate; replace: Navigate } {
  const [address, setAddress] = useState(() => parse(location.hash));
  // Browsers ignore very frequent changes of the history, so `location` can lag behind while a key is held.
  const latest = useRef(address);
  useEffect(() => {
    const follow = () => setAddress((latest.current = parse(location.hash)));
    addEventListener('hashchange', follow);
    return () => removeEventListener('hashchange', follow);
  }, []);
  const navigate =
    (method: 'pushState' | 'replaceState'): Navigate =>
    (change) => {
      const before = latest.current;
      const hash = format({ ...before, ...(typeof change === 'function' ? change(before) : change) });
      if (hash === format(before)) return;
      setAddress((latest.current = parse(hash)));
      history[method](null, '', hash);
    };
  return {
    address,
    push: useCallback(navigate('pushState'), []),
    replace: useCallback(navigate('replaceState'), []),
  };
}
