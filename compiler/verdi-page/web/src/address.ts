// The part of the address after `#`. It names a world, so a link leads to it, and the browser can go back and forth.

export type Tab = 'explore' | 'results' | 'source' | 'ladder' | 'proofs';

export const TABS: readonly Tab[] = ['explore', 'results', 'source', 'ladder', 'proofs'];

export interface Address {
  check: number;
  path: readonly number[];
  tab: Tab;
}

const number = (text: string): number | null => (/^\d{1,9}$/.test(text) ? Number(text) : null);

/** Reads an address. What cannot be read is left out. */
export function parse(hash: string): Address {
  const fields = new URLSearchParams(hash.replace(/^#/, ''));
  const steps = (fields.get('steps') ?? '').split('.').filter(Boolean).map(number);
  const path = steps.every((step) => step !== null) ? (steps as number[]) : [];
  const tab = TABS.find((tab) => tab === fields.get('tab')) ?? 'explore';
  return { check: number(fields.get('check') ?? '') ?? 0, path, tab };
}

/** An address without steps names no world, and asks for a counterexample: of its check, or of any if it has none. */
export function wanted(hash: string): { check: number | null } | null {
  const fields = new URLSearchParams(hash.replace(/^#/, ''));
  return fields.has('steps') ? null : { check: number(fields.get('check') ?? '') };
}

export function format({ check, path, tab }: Address): string {
  const shown = tab === 'explore' ? '' : `&tab=${tab}`;
  return `#check=${check}&steps=${path.join('.')}${shown}`;
}
