// The panel with the progress and the outcome of a check.

import { Live } from '../jobs/job.tsx';
import type { Report } from './engine/protocol.ts';
import { Prose } from '../source/prose.tsx';
import { ReportSection } from './section.tsx';

function Introduction() {
  return (
    <div class="introduction">
      <h3>Check a model in your browser</h3>
      <p>
        Verdi explores the orders in which the steps of a distributed system can happen, and shows a run that
        breaks your claim.
      </p>
      <ol>
        <li>
          Press <b>Check</b> to get a verdict for each property.
        </li>
        <li>
          Press <b>Debug</b> to step through a counterexample.
        </li>
        <li>Fix the model, and check it again.</li>
      </ol>
      <p class="quiet">Nothing is uploaded. Your edits are saved in this browser.</p>
      <p>
        New to Verdi? Start with <a href="../first-model.html">a first model</a>, or see the{' '}
        <a href="../guide.html">cheat sheet</a>.
      </p>
    </div>
  );
}

/** The exit code of a search that reached a limit before it had a verdict. */
const INCONCLUSIVE = 3;

function Outcome({ report: { status, activity, summary, message, exitCode } }: { report: Report }) {
  if (status === 'running') return <p class="outcome running">Checking{activity ? `: ${activity}` : '…'}</p>;

  const look = exitCode === 0 ? 'good' : status === 'stopped' || exitCode === INCONCLUSIVE ? 'open' : 'bad';
  return (
    <p class={`outcome ${look}`}>
      <Prose text={message ?? summary ?? ''} />
    </p>
  );
}

const FLAG = /`--[a-z]/;

function Sections({ report: { sections, status, json }, isStale }: { report: Report; isStale: boolean }) {
  const isCutShort = status === 'stopped' || status === 'failed';
  return (
    <>
      {sections.map((section) => (
        <ReportSection section={section} json={json} isStale={isStale} isCutShort={isCutShort} />
      ))}
      {sections.some(({ text }) => FLAG.test(text)) ? (
        <article class="remark">
          The flags in this report are for the command line. To use them, download the model and{' '}
          <a href="../install.html">
            install <code>verdic</code>
          </a>
          .
        </article>
      ) : null}
    </>
  );
}

interface VerdictsProps {
  report: Report | null;
  /** Whether the text has changed since the check began. */
  isStale: boolean;
  isLoading: boolean;
}

export function Verdicts({ report, isStale, isLoading }: VerdictsProps) {
  const modifier = navigator.userAgent.includes('Mac') ? '⌘' : 'Ctrl';
  return (
    <section class={isStale ? 'panel verdicts stale' : 'panel verdicts'} aria-label="Verdicts">
      <div class="head">
        <h2>Verdicts</h2>
        <p class="options keys">
          <kbd>{modifier}</kbd> + <kbd>Enter</kbd> checks
        </p>
      </div>
      <div role="status">
        {isStale ? <p class="notice">Out of date: you have edited the model since this check.</p> : null}
        {isLoading && report?.status === 'running' ? (
          <p class="outcome running">Downloading the compiler…</p>
        ) : (
          report && <Outcome report={report} />
        )}
      </div>
      <div class="body" tabIndex={0}>
        {report?.status === 'running' && report.progress ? <Live progress={report.progress} /> : null}
        {report ? <Sections report={report} isStale={isStale} /> : <Introduction />}
      </div>
    </section>
  );
}
