// Fetches the run that the address names, and the worlds at its cursor.

import { useEffect, useRef, useState } from 'preact/hooks';
import type { Address } from '../address.ts';
import { type Explanation, type Model, type Path, type Program, type View, ask } from '../api.ts';
import { explanation } from './ending.ts';

/** Everything that is shown for one position in a run. The parts always belong together, but may lag behind the address. */
export interface Frame {
  model: Model;
  version: number;
  /** The number of steps before the cursor. */
  at: number;
  /** The whole run, and its last world. */
  run: View;
  /** The world at the cursor. */
  now: View;
  /** The world one step earlier. */
  before: View | null;
  /** What is wrong with the run or, if nothing is, with the last run of this model that failed. The two are compared. */
  failure: Explanation | null;
}

/** Equal for equal models. */
export const modelKey = ({ check, under, bounds, clocks }: Model): string =>
  JSON.stringify([check, under, bounds, clocks]);

export const modelOf = ({ check, under, bounds, clocks }: Address): Model => ({
  check: check ?? 0,
  under,
  bounds,
  clocks,
});

/** Whether a frame has the run that an address names in a program. */
export const isFrameOf = ({ version, model, run }: Frame, program: Program, address: Address): boolean =>
  version === program.version &&
  modelKey(model) === modelKey(modelOf(address)) &&
  run.path.join() === (address.path ?? []).join();

/** Fetches a frame. Views of the previous frame are reused, so moving by one step needs one request. */
async function frameOf(
  program: Program,
  model: Model,
  path: Path,
  at: number,
  previous: Frame | null,
): Promise<Frame> {
  const earlier: Frame | null =
    previous?.version === program.version && modelKey(previous.model) === modelKey(model) ? previous : null;
  const known = earlier ? [earlier.run, earlier.now, earlier.before] : [];
  const view = (steps: Path) =>
    known.find((view) => view?.path.join() === steps.join()) ?? ask('walk', { ...model, path: steps });
  const [run, now, before] = await Promise.all([
    view(path),
    at < path.length ? view(path.slice(0, at)) : null,
    at > 0 ? view(path.slice(0, at - 1)) : null,
  ]);
  return {
    model,
    version: program.version,
    at,
    run,
    now: now ?? run,
    before,
    failure: explanation(run) ?? earlier?.failure ?? null,
  };
}

/** The frame for an address. While there is no `program` whose numbers the address has, the last frame stays. */
export function useWalk(
  program: Program | null,
  address: Address,
  fail: (error: Error | null) => void,
): Frame | null {
  const [frame, setFrame] = useState<Frame | null>(null);
  const last = useRef<Frame | null>(null);
  const model: Model = modelOf(address);
  const path = address.path ?? [];
  const at = address.at ?? path.length;

  useEffect(() => {
    if (!program || program.errors || program.checks.length === 0) return;
    let current = true;
    const show = (frame: Frame) => {
      if (!current) return;
      last.current = frame;
      setFrame(frame);
      fail(null);
    };
    frameOf(program, model, path, at, last.current).then(show, (error: Error) => current && fail(error));
    return () => {
      current = false;
    };
  }, [program, modelKey(model), path.join(), at]);

  return frame;
}
