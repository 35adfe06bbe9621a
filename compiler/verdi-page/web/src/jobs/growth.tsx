// What makes the search of a check large, estimated from its first worlds.

import { useEffect, useState } from 'preact/hooks';
import { type Growth, ask } from '../api.ts';
import { count } from './numbers.ts';

export function Causes({ check }: { check: number }) {
  const [growth, setGrowth] = useState<Growth | null>(null);
  useEffect(() => {
    let current = true;
    ask('growth', { check }).then(
      (found) => current && setGrowth(found),
      () => {},
    );
    return () => {
      current = false;
    };
  }, [check]);
  if (!growth) return null;
  const most = Math.max(1, ...growth.parts.map((part) => part.values));
  return (
    <section aria-label="What makes the state space large">
      <h3>What makes the state space large</h3>
      <p class="quiet">
        {growth.complete
          ? `In all ${count(growth.worlds)} worlds`
          : `In the first ${count(growth.worlds)} worlds`}
        : how many values each part of the state takes, and how many new worlds each rule leads to.
      </p>
      <table class="bars">
        <tbody>
          {growth.parts.slice(0, 8).map(({ part, values }) => (
            <tr key={part}>
              <th scope="row">{part}</th>
              <td>
                <meter min={0} max={most} value={values}>
                  {values}
                </meter>
              </td>
              <td>{count(values)}</td>
            </tr>
          ))}
        </tbody>
      </table>
      <table class="results">
        <thead>
          <tr>
            <th scope="col">rule</th>
            <th scope="col">fired</th>
            <th scope="col">new worlds</th>
          </tr>
        </thead>
        <tbody>
          {growth.rules.map((rule) => (
            <tr key={rule.rule}>
              <th scope="row">{rule.rule}</th>
              <td>{count(rule.fired)}</td>
              <td>{count(rule.new)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}
