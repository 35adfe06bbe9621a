// The choice of a check, and the links to the views.

import type { ComponentChildren } from 'preact';
import { type Address, type Navigate, TABS, type Tab, format } from './address.ts';
import type { Check } from './api.ts';
import { saved } from './saved/file.ts';

const TITLES: Record<Tab, string> = {
  explore: 'Explore',
  results: 'Results',
  source: 'Source',
  ladder: 'Fault ladder',
  proofs: 'Proofs',
};

/** The other views need the server. */
const SAVED_TABS: readonly Tab[] = ['explore', 'source'];

interface HeaderProps {
  masthead: ComponentChildren;
  checks: Check[];
  address: Address;
  push: Navigate;
}

export function Header({ masthead, checks, address, push }: HeaderProps) {
  const check = address.check ?? 0;
  const chosen = checks[check];
  // Searches and proofs are about the check as it is written.
  const { under, bounds, clocks } =
    address.tab === 'explore' || address.tab === 'source'
      ? address
      : { under: null, bounds: [], clocks: null };
  const overrides = bounds.map((bound) => bound.replace('=', ' <= ').replace('/node', ' per node'));
  if (clocks !== null) overrides.push(`--clocks ${clocks}`);
  return (
    <header>
      {masthead}
      <p class="checks">
        {saved ? (
          <b>{chosen?.title}</b>
        ) : (
          <select
            aria-label="Check"
            value={check}
            onChange={(event) => push({ check: Number(event.currentTarget.value), path: null })}
          >
            {checks.map(({ title }, at) => (
              <option key={at} value={at}>
                {title}
              </option>
            ))}
          </select>
        )}
      </p>
      {chosen ? (
        <p class="subject">
          <code>{chosen.system}</code> under <code>{under ?? chosen.network}</code>
          {overrides.length > 0 ? (
            <>
              {' '}
              with <code>{overrides.join(', ')}</code>
            </>
          ) : null}{' '}
          {(under === null && clocks === null) || saved ? null : (
            <a href={format({ ...address, path: null })}>Back to the check</a>
          )}
        </p>
      ) : null}
      <nav aria-label="Views">
        {(saved ? SAVED_TABS : TABS).map((tab) => (
          <a
            key={tab}
            href={format({ ...address, tab })}
            aria-current={tab === address.tab ? 'page' : undefined}
          >
            {TITLES[tab]}
          </a>
        ))}
      </nav>
    </header>
  );
}
