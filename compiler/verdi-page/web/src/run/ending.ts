// How a run ends: in a world in which a property is false, in a runtime error, or in a loop.

import { useEffect, useRef } from 'preact/hooks';
import { type Explanation, type Job, type Step, type View, ask, rowsOf } from '../api.ts';
import type { Frame } from './walk.ts';

/** The time limit of a search that the user did not start. It is a little longer than that of the server's search for a counterexample. */
const SEARCH_MS = 5000;

export interface Ending extends Explanation {
  /** For an infinite run: the number of steps before those that repeat. */
  loop: number | null;
}

const failure = (run: View): Explanation | null => run.properties.find((property) => property.why)?.why ?? null;

const choices = (steps: Step[]): string => JSON.stringify(steps.map(({ rule, args }) => [rule, args]));

const isCheckOf = ({ check, version }: Frame, job: Job | null): boolean => job?.kind === 'check' && job.check === check && job.version === version;

/** The violation that the last search reported for exactly this run. Only a search knows that a run is a fair loop. */
export function reportedEnding(frame: Frame, job: Job | null): Ending | null {
  if (!isCheckOf(frame, job)) return null;
  const steps = choices(frame.run.steps);
  const row = rowsOf(job).find(({ verdict, trace }) => verdict === 'violated' && trace && choices(trace) === steps);
  return row?.ending ? { ...row.ending, loop: row.loop ?? null } : null;
}

/** What is wrong at the end of a run, in one line. */
export function headline(run: View, reported: Ending | null): string | null {
  return reported?.headline ?? failure(run)?.headline ?? (run.fault === null ? null : `runtime error: ${run.fault}`);
}

/** How an infinite run continues after its last step. */
export function continuation(loop: number, length: number): string {
  if (loop === length) return 'nothing more happens';
  return loop + 1 === length ? `step ${length} repeats forever` : `steps ${loop + 1} to ${length} repeat forever`;
}

/** Runs a check for a few seconds, unless that would interrupt other work or repeat the last search. */
async function searchBriefly(frame: Frame, refresh: () => void) {
  let { job } = await ask('state', {});
  if (job?.running || isCheckOf(frame, job)) return;
  job = await ask('start', { check: frame.check, kind: 'check' });
  const deadline = Date.now() + SEARCH_MS;
  while (job?.running && isCheckOf(frame, job)) {
    if (Date.now() > deadline) await ask('stop', {});
    await new Promise((resume) => setTimeout(resume, 100));
    ({ job } = await ask('state', {}));
  }
  refresh();
}

/**
 * Starts a short search if the page shows a given run in whose last world nothing is wrong. Such a run is probably a liveness counterexample, and
 * its loop is not part of the address. A run is given if it comes from a link or a search, and not from the user's own steps.
 */
export function useLoopSearch(frame: Frame | null, isGiven: boolean, job: Job | null, refresh: () => void, fail: (error: Error) => void) {
  const searched = useRef('');
  useEffect(() => {
    if (!frame || !isGiven || isCheckOf(frame, job) || headline(frame.run, null) !== null) return;
    const key = `${frame.version} ${frame.check}`;
    if (searched.current === key) return;
    searched.current = key;
    searchBriefly(frame, refresh).catch(fail);
  });
}
