// The main view: a run, and the world, properties, next steps and source at its cursor.

import type { ComponentChildren } from 'preact';
import { useRef, useState } from 'preact/hooks';
import type { Program } from './api.ts';
import { Chart } from './chart/chart.tsx';
import { Exports } from './exports.tsx';
import { useKeys } from './keys.ts';
import { Properties } from './properties.tsx';
import type { Ending } from './run/ending.ts';
import type { Frame } from './run/walk.ts';
import { Source } from './source/source.tsx';
import { Steps } from './steps.tsx';
import { WorldPanel } from './world/world.tsx';

interface DebuggerProps {
  program: Program;
  frame: Frame;
  ending: Ending | null;
  controls: ComponentChildren;
  /** Moves the cursor to the world after this many steps. */
  visit: (at: number) => void;
  /** Takes one of the steps that are possible at the cursor. */
  take: (step: number) => void;
  fail: (error: Error) => void;
}

export function Debugger({ program, frame, ending, controls, visit, take, fail }: DebuggerProps) {
  const [filter, setFilter] = useState('');
  const search = useRef<HTMLInputElement>(null);
  const wanted = (text: string) => text.toLowerCase().includes(filter.trim().toLowerCase());
  useKeys({ '/': () => search.current?.focus() });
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
        <Exports check={frame.check} path={frame.run.path} properties={frame.run.properties} isStale={frame.version !== program.version} fail={fail} />
      </div>
      <Chart frame={frame} ending={ending} visit={visit} />
      <WorldPanel frame={frame} wanted={wanted} />
      <Properties frame={frame} ending={ending} visit={visit} />
      <Steps frame={frame} wanted={wanted} take={take} />
      <Source files={program.files} step={frame.now.steps.at(-1)} />
    </main>
  );
}
