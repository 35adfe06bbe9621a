// The verdicts of a check under increasingly unreliable networks.

import type { Ladder, Run } from '../api.ts';
import { type JobProps, JobState } from './job.tsx';
import { count } from './numbers.ts';

interface RunLinkProps {
  cell: Ladder['properties'][number]['cells'][number];
  property: string;
  show: (run: Run) => void;
}

function RunLink({ cell: { network, steps, run }, property, show }: RunLinkProps) {
  if (steps === null) return null;
  const text = `in ${steps} ${steps === 1 ? 'step' : 'steps'}`;
  if (!run) return <small>{text}</small>;
  return (
    <button
      type="button"
      class="link"
      aria-label={`${text}: open the run for ${property} under ${network}`}
      onClick={() => show(run)}
    >
      {text}
    </button>
  );
}

export function LadderPanel({ show, ...state }: JobProps & { show: (run: Run) => void }) {
  const ladder = state.job?.result?.found as Ladder | undefined;
  const networks = ladder?.properties[0]?.cells.map((cell) => cell.network) ?? [];
  const word = (verdict: string) =>
    ['exhaustive', 'bounded'].includes(verdict) ? 'holds' : verdict === 'unreached' ? 'not reached' : verdict;
  const look = (verdict: string) =>
    ['violated', 'unreached'].includes(verdict)
      ? 'bad'
      : ['inconclusive', 'sampled'].includes(verdict)
        ? 'open'
        : 'good';
  return (
    <main class="panel report">
      <h2>Which faults does the system tolerate?</h2>
      <p class="quiet">
        Each network adds one kind of fault to the previous one. Click a step count to open that run.
      </p>
      <JobState {...state} what="Run the ladder" />
      {ladder ? (
        <div class="scroll" tabIndex={0} role="group" aria-label="Verdicts by network">
          <table class="results ladder">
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
                    <td
                      key={cell.network}
                      data-network={cell.network}
                      class={look(cell.verdict)}
                      title={`${count(cell.distinct)} worlds`}
                    >
                      {word(cell.verdict)} <RunLink cell={cell} property={row.property} show={show} />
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
