// The verdicts of a check under increasingly unreliable networks.

import type { Ladder } from '../api.ts';
import { type JobProps, JobState } from './job.tsx';
import { count } from './numbers.ts';

export function LadderPanel(state: JobProps) {
  const ladder = state.job?.result?.found as Ladder | undefined;
  const networks = ladder?.properties[0]?.cells.map((cell) => cell.network) ?? [];
  const word = (verdict: string) => (/exhaustive|bounded/.test(verdict) ? 'holds' : verdict === 'unreached' ? 'not reached' : verdict);
  const look = (verdict: string) => (/violated|unreached/.test(verdict) ? 'bad' : /inconclusive|sampled/.test(verdict) ? 'open' : 'good');
  return (
    <main class="panel report">
      <h2>Which faults does the system tolerate?</h2>
      <p class="quiet">Each network adds one kind of fault to the previous one.</p>
      <JobState {...state} what="Run the ladder" />
      {ladder ? (
        <div class="scroll" tabIndex={0} role="group" aria-label="Verdicts by network">
          <table class="results">
            <thead>
              <tr>
                <th scope="col">property</th>
                {networks.map((network) => (
                  <th scope="col" key={network}>
                    {network}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>
              {ladder.properties.map((row) => (
                <tr key={row.property}>
                  <th scope="row">{row.property}</th>
                  {row.cells.map((cell) => (
                    <td key={cell.network} class={look(cell.verdict)} title={`${count(cell.distinct)} worlds`}>
                      {word(cell.verdict)}
                      {cell.steps === null ? null : <small> in {cell.steps} {cell.steps === 1 ? 'step' : 'steps'}</small>}
                    </td>
                  ))}
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      ) : null}
      {ladder?.notes.map((note) => (
        <p class="quiet" key={note}>
          {note}
        </p>
      ))}
    </main>
  );
}
