// Checks and steps are numbered by their positions, which change with the program. This rewrites each entry of the
// browser's history when it is visited, so that it stands for the same check and steps as before.

import { useEffect, useState } from 'preact/hooks';
import type { Address, Meaning, Navigation } from '../address.ts';
import { type Path, type Program, ask } from '../api.ts';
import { saved } from '../saved/file.ts';
import { type Frame, isFrameOf, modelOf } from './walk.ts';

/** After a reload, the same number may be that of another program. */
const versionOf = ({ version }: Program): string => `${performance.timeOrigin} ${version}`;

/** Whether the numbers of an entry are those of this program. */
export const isUpToDate = ({ meaning }: Navigation, program: Program): boolean =>
  meaning === null || meaning.version === versionOf(program);

/** An entry for the current program, and what the user must be told of it. */
interface Renumbered {
  address: Address;
  meaning: Meaning | null;
  notice: string | null;
}

/** The position that a check has now, or -1. One that has the same place and system was only renamed. */
function positionOf({ checks }: Program, { check, title, system }: Meaning): number {
  const titled: number = checks.findIndex((it) => it.title === title);
  return titled < 0 && checks[check]?.system === system ? check : titled;
}

/** The number of steps with which two paths agree. */
function commonLength(one: Path, other: Path): number {
  const first: number = one.findIndex((step, at) => step !== other[at]);
  return first < 0 ? one.length : first;
}

async function renumbered(program: Program, address: Address, old: Meaning): Promise<Renumbered> {
  // The entry has no run yet, or one of another check than its meaning.
  const own: number | null = address.check ?? (address.path && 0);
  if (own !== old.check) return { address: { ...address, path: null }, meaning: null, notice: null };

  const check: number = positionOf(program, old);
  if (check < 0) {
    const notice: string = `The program has changed, and no longer has the check “${old.title}”.`;
    return { address: { ...address, check: null, path: null }, meaning: null, notice };
  }

  const wanted: Path = address.path ?? [];
  const steps = old.steps.slice(0, commonLength(wanted, old.path));
  const { path } = await ask('path', { ...modelOf(address), check, steps });
  const lost: string = `step ${path.length + 1 - old.uncounted} is no longer possible`;
  return {
    address: { ...address, check, path: address.path && path },
    meaning: { ...old, version: versionOf(program), check, path, steps: steps.slice(0, path.length) },
    notice:
      path.length < wanted.length
        ? `The program has changed, and ${lost}. The run now ends before that step.`
        : null,
  };
}

/** Records what the current entry means once its `frame` has arrived, and renumbers an entry of an earlier program. Returns a notice if something was lost. */
export function useRenumbering(
  program: Program | null,
  navigation: Navigation,
  frame: Frame | null,
  fail: (error: Error) => void,
): string | null {
  const { address, meaning, redefine } = navigation;
  const [last, setLast] = useState<Renumbered | null>(null);

  useEffect(() => {
    if (saved || !program || program.errors || program.checks.length === 0) return;
    if (meaning && !isUpToDate(navigation, program)) {
      let current = true;
      const rewrite = (now: Renumbered) => {
        if (!current) return;
        setLast(now);
        redefine(now.meaning, now.address);
      };
      renumbered(program, address, meaning).then(rewrite, (error: Error) => current && fail(error));
      return () => {
        current = false;
      };
    }

    const check = program.checks[address.check ?? 0];
    if (!check || !frame || !isFrameOf(frame, program, address)) return;
    const { path, steps, uncounted } = frame.run;
    const now: Meaning = {
      version: versionOf(program),
      check: frame.model.check,
      title: check.title,
      system: check.system,
      path,
      steps: steps.map(({ rule, args }) => ({ rule, args })),
      uncounted,
    };
    if (JSON.stringify(now) !== JSON.stringify(meaning)) redefine(now);
    return undefined;
  }, [program, address, meaning, frame]);

  // A notice belongs to its run. One about a lost check lasts until the page has opened another.
  const isShown: boolean =
    last?.address.check === address.check && last.address.path?.join() === address.path?.join();
  return isShown ? (last?.notice ?? null) : null;
}
