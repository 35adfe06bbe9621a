// The program and the server's jobs, kept up to date by polling.

import { useCallback, useEffect, useRef, useState } from 'preact/hooks';
import { type Job, type JobKind, type Program, ask } from './api.ts';
import { saved } from './saved/file.ts';

type Jobs = Partial<Record<JobKind, Job>>;

/** Only one job runs at a time, so the latest one has ended any other that was still running. */
function withLatest(jobs: Jobs, latest: Job): Jobs {
  if (JSON.stringify(jobs[latest.kind]) === JSON.stringify(latest)) return jobs;
  const finished = Object.entries(jobs).filter(([, job]) => !job.running);
  return { ...Object.fromEntries(finished), [latest.kind]: latest };
}

/** The program, the last job of each kind for this version of it, whether one is running, and a function that asks for these now. */
export function useProgram(fail: (error: Error | null) => void) {
  const [program, setProgram] = useState<Program | null>(saved?.program ?? null);
  const [jobs, setJobs] = useState<Jobs>({});
  const version = useRef(0);
  const running = useRef(false);
  const refresh = useCallback(async () => {
    try {
      const state = await ask('state', {});
      if (state.version !== version.current) {
        const program = await ask('program', {});
        version.current = program.version;
        setProgram(program);
        fail(null);
      }
      const { job } = state;
      running.current = job?.running ?? false;
      if (job) setJobs((jobs) => withLatest(jobs, job));
    } catch (error) {
      fail(error as Error);
    }
  }, [fail]);
  useEffect(() => {
    if (saved) return;
    let timer = 0;
    let isMounted = true;
    const poll = async () => {
      if (!document.hidden) await refresh();
      if (isMounted) timer = window.setTimeout(poll, running.current ? 250 : 1000);
    };
    poll();
    return () => {
      isMounted = false;
      clearTimeout(timer);
    };
  }, [refresh]);

  const current: Jobs = Object.fromEntries(
    Object.entries(jobs).filter(([, job]) => job.version === program?.version),
  );
  return { program, jobs: current, isBusy: Object.values(current).some((job) => job.running), refresh };
}
