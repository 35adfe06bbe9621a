// What follows the last row of a chart: how a real program differs, how the run goes on, who waits for what,
// and what the names of handles stand for.

import type { View } from '../api.ts';
import { Detail } from '../properties/why.tsx';
import { continuation, explanation, loopOf } from '../run/ending.ts';
import type { Frame } from '../run/walk.ts';
import { saved } from '../saved/file.ts';
import { Difference } from '../wire/wire.tsx';

const loopText = (run: View, loop: number): string =>
  continuation(loop - run.uncounted, run.path.length - run.uncounted);

export function ChartEnding({ frame, visit }: { frame: Frame; visit: (at: number) => void }) {
  const { run } = frame;
  const loop = loopOf(run);
  const waiting = explanation(run)?.waiting ?? [];
  return (
    <>
      {saved?.wire ? <Difference wire={saved.wire} /> : null}
      {loop === null ? null : <p class="loop">↺ From here on, {loopText(run, loop)}.</p>}
      {waiting.length > 0 ? (
        <div class="waiting" role="group" aria-label="Who waits for what">
          {waiting.map(({ text, reasons }, at) => (
            <div key={at}>
              {[text, ...reasons].map((line, at) => (
                <p key={at}>
                  <Detail text={line} frame={frame} visit={visit} />
                </p>
              ))}
            </div>
          ))}
        </div>
      ) : null}
      {run.handles.length > 0 ? (
        <ul class="handles quiet">
          {run.handles.map((line) => (
            <li key={line}>{line}</li>
          ))}
        </ul>
      ) : null}
    </>
  );
}
