// Fetches the run that the address names, and the worlds at its cursor.

import { useEffect, useRef, useState } from 'preact/hooks';
import type { Address, Navigate } from '../address.ts';
import { type Path, type Program, type View, ask } from '../api.ts';

/** Everything that is shown for one position in a run. The parts always belong together, but may lag behind the address. */
export interface Frame {
  check: number;
  title: string;
  version: number;
  /** The number of steps before the cursor. */
  at: number;
  /** The whole run, and its last world. */
  run: View;
  /** The world at the cursor. */
  now: View;
  /** The world one step earlier. */
  before: View | null;
}

/** Fetches a frame. Views of the previous frame are reused, so moving by one step needs one request. */
async function frameOf(program: Program, check: number, path: Path, at: number, previous: Frame | null): Promise<Frame> {
  const known = previous?.version === program.version && previous.check === check ? [previous.run, previous.now, previous.before] : [];
  const view = (steps: Path) => known.find((view) => view?.path.join() === steps.join()) ?? ask('walk', { check, path: steps });
  const [run, now, before] = await Promise.all([
    view(path),
    at < path.length ? view(path.slice(0, at)) : null,
    at > 0 ? view(path.slice(0, at - 1)) : null,
  ]);
  return { check, title: program.checks[check]?.title ?? '', version: program.version, at, run, now: now ?? run, before };
}

/**
 * The frame for an address. When the program changes, the same steps may get other numbers, and the address is rewritten. `lost` is then the
 * number of the first step that is no longer possible.
 */
export function useWalk(program: Program | null, address: Address, replace: Navigate, fail: (error: Error | null) => void) {
  const [frame, setFrame] = useState<Frame | null>(null);
  const [lost, setLost] = useState<{ step: number; steps: string } | null>(null);
  const last = useRef<Frame | null>(null);
  const check = address.check ?? 0;
  const path = address.path ?? [];
  const at = address.at ?? path.length;
  const steps = path.join();

  useEffect(() => {
    if (!program || program.errors || program.checks.length === 0) return;
    let current = true;
    const show = async () => {
      const old = last.current;
      const same = program.checks.findIndex(({ title }) => title === old?.title);
      if (old && old.version !== program.version && old.check === check && old.run.path.join() === steps && same >= 0) {
        const now = await ask('path', { check: same, steps: old.run.steps });
        if (!current) return;
        last.current = null;
        setLost(now.path.length < path.length ? { step: now.path.length + 1, steps: now.path.join() } : null);
        if (same !== check || now.path.join() !== steps) return replace({ check: same, path: now.path });
      }
      const frame = await frameOf(program, check, path, at, old);
      if (!current) return;
      last.current = frame;
      setFrame(frame);
      fail(null);
    };
    show().catch((error: Error) => current && fail(error));
    return () => {
      current = false;
    };
  }, [program, check, steps, at]);

  return { frame, lost: lost?.steps === steps ? lost.step : null };
}
