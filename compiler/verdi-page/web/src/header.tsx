// The choice of a check, and the links to the views.

import { type Address, type Navigate, TABS, type Tab, format } from './address.ts';
import type { Check } from './api.ts';

const TITLES: Record<Tab, string> = { explore: 'Explore', results: 'Results', source: 'Source', ladder: 'Fault ladder', proofs: 'Proofs' };

export function Header({ checks, address, push }: { checks: Check[]; address: Address; push: Navigate }) {
  const check = address.check ?? 0;
  const chosen = checks[check];
  return (
    <header>
      <h1>
        verdic <span>explore</span>
      </h1>
      <p class="checks">
        <select aria-label="Check" value={check} onChange={(event) => push({ check: Number(event.currentTarget.value), path: null })}>
          {checks.map(({ title }, at) => (
            <option key={at} value={at}>
              {title}
            </option>
          ))}
        </select>
      </p>
      {chosen ? (
        <p class="subject">
          <code>{chosen.system}</code> under <code>{chosen.network}</code>
        </p>
      ) : null}
      <nav aria-label="Views">
        {TABS.map((tab) => (
          <a key={tab} href={format({ ...address, tab })} aria-current={tab === address.tab ? 'page' : undefined}>
            {TITLES[tab]}
          </a>
        ))}
      </nav>
    </header>
  );
}
