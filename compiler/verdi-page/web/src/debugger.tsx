// The main view: a run, and the world, properties, next steps and source at its cursor.

import type { ComponentChildren } from 'preact';
import { useRef, useState } from 'preact/hooks';
import type { Path, Program } from './api.ts';
import { Chart } from './chart/chart.tsx';
import { Exports } from './exports.tsx';
import { useKeys } from './keys.ts';
import { Properties } from './properties/properties.tsx';
import type { Frame } from './run/walk.ts';
import { saved } from './saved/file.ts';
import { Source } from './source/source.tsx';
import { Split } from './split.tsx';
import { Steps } from './steps.tsx';
import { WirePanel } from './wire/wire.tsx';
import { WorldPanel } from './world/world.tsx';

interface DebuggerProps {
  program: Program;
  frame: Frame;
  controls: ComponentChildren;
  /** Moves the cursor to the world after this many steps. */
  visit: (at: number) => void;
  /** Takes one of the steps that are possible at the cursor. */
  take: (step: number) => void;
  /** Shows another run of the same model. */
  play: (path: Path) => void;
  fail: (error: Error) => void;
}

export function Debugger({ program, frame, controls, visit, take, play, fail }: DebuggerProps) {
  const [filter, setFilter] = useState('');
  const search = useRef<HTMLInputElement>(null);
  const wanted = (text: string) => text.toLowerCase().includes(filter.trim().toLowerCase());
  useKeys({ '/': () => search.current?.focus() });
  const wire = saved?.wire ? <WirePanel wire={saved.wire} frame={frame} /> : null;
  return (
    <main class="debugger">
      <div class="tools">
        {controls}
        <input
          ref={search}
          type="search"
          aria-label="Filter by node or message"
          placeholder="Filter by node or message  /"
          value={filter}
          onInput={(event) => setFilter(event.currentTarget.value)}
          onKeyDown={(event) => event.key === 'Escape' && event.currentTarget.blur()}
        />
        {saved ? null : (
          <Exports
            run={{ ...frame.model, path: frame.run.path }}
            isStale={frame.version !== program.version}
            fail={fail}
          />
        )}
      </div>
      <Split name="the run" direction="row" share={50}>
        <Chart frame={frame} visit={visit} play={play} />
        <Split name="the world and the properties" direction="column" share={70}>
          <Split name="the world" direction="column" share={54}>
            <WorldPanel frame={frame} wanted={wanted} />
            <Properties
              frame={frame}
              system={program.checks[frame.model.check]?.system ?? ''}
              visit={visit}
            />
          </Split>
          <Split name={wire ? 'the wire' : 'the next steps'} direction="row" share={wire ? 55 : 44}>
            {saved ? wire : <Steps frame={frame} wanted={wanted} take={take} />}
            <Source program={program} step={frame.now.steps.at(-1)} />
          </Split>
        </Split>
      </Split>
    </main>
  );
}
