// The real side of a run: what went over the wire at the cursor, and where the program left the model.

import type { Frame } from '../run/walk.ts';
import { type Wire, scenesAt } from './scenes.ts';

function Lines({ lines }: { lines: string[] }) {
  return (
    <>
      {lines.map((line, at) => (
        <dd key={at}>
          <code>{line}</code>
        </dd>
      ))}
    </>
  );
}

export function WirePanel({ wire, frame }: { wire: Wire; frame: Frame }) {
  const { steps, difference } = wire;
  // The last scene has only the lines that fit the model.
  const scenes = difference
    ? [...steps, { step: null, text: 'what the model did not expect', seen: [difference.program] }]
    : steps;
  return (
    <section class="wire panel" aria-label="Wire">
      <div class="head">
        <h2>Wire</h2>
        <p class="quiet">What the real program did</p>
      </div>
      <div class="body" tabIndex={0} role="group" aria-label="Requests and answers">
        {scenesAt(scenes, frame.now).map(({ step, text, seen }, at) => (
          <dl key={at}>
            <dt>
              <span class="quiet">{step === null ? 'Then' : `Step ${step}`}</span> {text}
            </dt>
            {seen.length > 0 ? <Lines lines={seen} /> : <dd class="quiet">Nothing was recorded.</dd>}
          </dl>
        ))}
      </div>
    </section>
  );
}

/** The verdict on the run, and both sides if it has halted. */
export function Difference({ wire: { verdict, reason, difference, output } }: { wire: Wire }) {
  const parts = Object.entries({
    'The model': difference ? [difference.model] : [],
    'The program': difference ? [difference.program] : [],
    Unmapped: difference?.unmapped ?? [],
    Output: output,
  });
  return (
    <div class="difference" role="group" aria-label="Difference">
      <h3 class="bad">{verdict}</h3>
      <p>{reason}</p>
      {parts.map(([name, lines]) =>
        lines.length > 0 ? (
          <dl key={name}>
            <dt>{name}</dt>
            <Lines lines={lines} />
          </dl>
        ) : null,
      )}
    </div>
  );
}
