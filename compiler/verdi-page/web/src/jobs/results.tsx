// The verdicts of a check, and the runs that its search found.

import { useEffect } from 'preact/hooks';
import { type Run, type Step, rowsOf } from '../api.ts';
import { continuation } from '../run/ending.ts';
import { Causes } from './growth.tsx';
import { type JobProps, JobState } from './job.tsx';
import { count } from './numbers.ts';

/** Each check and version of the program needs an instance of its own. */
export function Results({
  check,
  open,
  show,
  isBusy,
  ...state
}: JobProps & { check: number; open: (steps: Step[]) => void; show: (run: Run) => void; isBusy: boolean }) {
  // The search begins by itself, unless that would end another job.
  useEffect(() => {
    if (!state.job && !isBusy) state.start();
  }, []);
  const rows = rowsOf(state.job);
  const first = rows[0];
  return (
    <main class="panel report">
      <h2>Search results</h2>
      <JobState {...state} what="Check" />
      {first ? (
        <>
          <table class="results">
            <thead>
              <tr>
                <th scope="col">property</th>
                <th scope="col">verdict</th>
                <th scope="col">run</th>
              </tr>
            </thead>
            <tbody>
              {rows.map((row) => (
                <tr key={row.property}>
                  <th scope="row">{row.property}</th>
                  <td class={row.expected ? 'good' : 'bad'}>
                    {row.verdict}
                    <small> {row.expected ? 'as expected' : 'unexpected'}</small>
                    {row.reason ? <p class="quiet">{row.reason}</p> : null}
                  </td>
                  <td>
                    {row.trace ? (
                      <button type="button" onClick={() => (row.run ? show(row.run) : open(row.trace ?? []))}>
                        Open the run ({count(row.length ?? 0)} {row.length === 1 ? 'step' : 'steps'})
                      </button>
                    ) : null}
                    {row.loop === undefined ? null : (
                      <p class="quiet">After that, {continuation(row.loop, row.length ?? 0)}.</p>
                    )}
                  </td>
                </tr>
              ))}
            </tbody>
          </table>
          <p class="quiet">
            {count(first.distinct)} worlds in {(first.elapsed_ms / 1000).toFixed(2)} s
            {first.limits.length > 0 ? `, within ${first.limits.join(', ')}` : ''}
          </p>
        </>
      ) : null}
      <Causes check={check} />
    </main>
  );
}
