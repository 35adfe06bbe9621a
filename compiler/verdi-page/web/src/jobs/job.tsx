// Starts and stops a job of the server, and shows its progress.

import type { Job, Progress } from '../api.ts';
import { count, size } from './numbers.ts';

export function Live({ progress }: { progress: Progress }) {
  const facts: [string, string][] = [
    ['worlds', count(progress.worlds)],
    ['worlds per second', count(progress.rate)],
    ['depth', count(progress.depth)],
    ['still to visit', count(progress.queue)],
    ['memory', size(progress.bytes)],
    ['seconds', progress.seconds.toFixed(1)],
  ];
  return (
    <dl class="facts">
      {facts.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

function Running({ job: { kind, progress } }: { job: Job }) {
  if (kind === 'prove') return <p role="status">Proving… This can take a few minutes.</p>;
  if (!progress || 'proofs' in progress) return <p role="status">Starting…</p>;
  return (
    <>
      <p>{progress.title}</p>
      <Live progress={progress} />
    </>
  );
}

export interface JobProps {
  /** The last job of this kind for the current check and version of the program. */
  job: Job | null;
  start: () => void;
  stop: () => void;
}

export function JobState({ job, start, stop, what }: JobProps & { what: string }) {
  return (
    <div>
      <p>
        {job?.running ? (
          <button type="button" onClick={stop}>
            Stop
          </button>
        ) : (
          <button type="button" class="main" onClick={start}>
            {job ? `${what} again` : what}
          </button>
        )}
      </p>
      {job?.running ? <Running job={job} /> : null}
      {job?.error ? (
        <pre class="bad" role="alert">
          {job.error}
        </pre>
      ) : null}
      {job?.result?.notes.map((note) => (
        <p class="quiet" key={note}>
          {note}
        </p>
      ))}
    </div>
  );
}
