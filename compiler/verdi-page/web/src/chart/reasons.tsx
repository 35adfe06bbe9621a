// What a counterexample needs in order to fail.

import { Fragment } from 'preact';
import type { Path, Reason } from '../api.ts';
import { Detail } from '../properties/why.tsx';
import type { Frame } from '../run/walk.ts';
import { saved } from '../saved/file.ts';
import { Code } from '../source/code.tsx';

interface ReasonsProps {
  frame: Frame;
  visit: (at: number) => void;
  /** Shows another run of the same model. */
  play: (path: Path) => void;
}

export function Reasons({ frame, visit, play }: ReasonsProps) {
  // The panel is low, and the world beside it has the values already.
  const isValue = ({ kind }: Reason): boolean => kind === 'write' || kind === 'stale_read';
  const reasons = [...frame.run.reasons].sort((one, other) => Number(isValue(one)) - Number(isValue(other)));
  const digits = Math.max(0, ...reasons.flatMap(({ lines }) => lines.map(({ line }) => String(line).length)));
  return (
    <div
      class="reasons"
      role="group"
      aria-label="Why this run fails"
      tabIndex={0}
      style={{ '--digits': `${digits}ch` }}
    >
      {reasons.map(({ heading, text, lines, other_order }, at) => (
        <Fragment key={at}>
          {heading && heading !== reasons[at - 1]?.heading ? <h3>{heading}</h3> : null}
          <p class={heading ? undefined : 'quiet'}>
            <Detail text={text} frame={frame} visit={visit} />{' '}
            {other_order && !saved ? (
              <button type="button" onClick={() => play(other_order)}>
                Play the other order
              </button>
            ) : null}
          </p>
          {lines.map(({ file, line, source }) => (
            <p key={`${file}:${line}`} class="place" title={`${file}:${line}`}>
              <span class="quiet">{line}</span> <Code text={source} />
            </p>
          ))}
        </Fragment>
      ))}
    </div>
  );
}
