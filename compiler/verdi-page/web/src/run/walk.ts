// Fetches the run that the address names, and the worlds at its cursor.

import { useEffect, useRef, useState } from 'preact/hooks';
import type { Address, Navigate } from '../address.ts';
import { type Model, type Path, type Program, type View, ask } from '../api.ts';

/** Everything that is shown for one position in a run. The parts always belong together, but may lag behind the address. */
export interface Frame {
  model: Model;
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

/** Equal for equal models. */
export const modelKey = ({ check, under, bounds }: Model): string => JSON.stringify([check, under, bounds]);

/** Fetches a frame. Views of the previous frame are reused, so moving by one step needs one request. */
async function frameOf(
  program: Program,
  model: Model,
  path: Path,
  at: number,
  previous: Frame | null,
): Promise<Frame> {
  const known =
    previous?.version === program.version && modelKey(previous.model) === modelKey(model)
      ? [previous.run, previous.now, previous.before]
      : [];
  const view = (steps: Path) =>
    known.find((view) => view?.path.join() === steps.join()) ?? ask('walk', { ...model, path: steps });
  const [run, now, before] = await Promise.all([
    view(path),
    at < path.length ? view(path.slice(0, at)) : null,
    at > 0 ? view(path.slice(0, at - 1)) : null,
  ]);
  return {
    model,
    title: program.checks[model.check]?.title ?? '',
    version: program.version,
    at,
    run,
    now: now ?? run,
    before,
  };
}

/**
 * The frame for an address. When the program changes, the same steps may get other numbers, and the address is rewritten. `lost` is then the
 * number of the first step that is no longer possible.
 */
export function useWalk(
  program: Program | null,
  address: Address,
  replace: Navigate,
  fail: (error: Error | null) => void,
) {
  const [frame, setFrame] = useState<Frame | null>(null);
  const [lost, setLost] = useState<{ step: number; steps: string } | null>(null);
  const last = useRef<Frame | null>(null);
  const model: Model = { check: address.check ?? 0, under: address.under, bounds: address.bounds };
  const path = address.path ?? [];
  const at = address.at ?? path.length;
  const steps = path.join();

  useEffect(() => {
    if (!program || program.errors || program.checks.length === 0) return;
    let current = true;
    const show = async () => {
      const old = last.current;
      const same = program.checks.findIndex(({ title }) => title === old?.title);
      if (
        old &&
        old.version !== program.version &&
        modelKey(old.model) === modelKey(model) &&
        old.run.path.join() === steps &&
        same >= 0
      ) {
        const now = await ask('path', { ...model, check: same, steps: old.run.steps });
        if (!current) return;
        setLost(
          now.path.length < path.length
            ? { step: now.path.length + 1 - old.run.uncounted, steps: now.path.join() }
            : null,
        );
        if (same !== model.check || now.path.join() !== steps)
          return replace({ check: same, path: now.path });
      }
      const frame = await frameOf(program, model, path, at, old);
      if (!current) return;
      last.current = frame;
      setFrame(frame);
      fail(null);
    };
    show().catch((error: Error) => current && fail(error));
    return () => {
      current = false;
    };
  }, [program, modelKey(model), steps, at]);

  return { frame, lost: lost?.steps === steps ? lost.step : null };
}
