// The page as one file, which `verdic check --out run.html` writes. The file has one run, and answers in place of the server.

import type { Evaluation, Explanation, Formula, Path, Program, Questions, Run, View } from '../api.ts';
import { evaluateAlong } from './evaluate.ts';

export interface Saved {
  program: Program;
  run: Run;
  /** The argument of `--clocks`. */
  clocks: string | null;
  /** The view of the whole run. */
  view: View;
  /** For each world, what that view does not have. `why` explains the properties that are false, by name. */
  moments: (Pick<View, 'world' | 'subjects'> & { why: Record<string, Explanation> })[];
  /** The properties that are violated or reached somewhere, by name. */
  formulas: Record<string, Evaluation>;
}

const text = globalThis.document?.getElementById('saved')?.textContent;

/** `null` if the page comes from a server. */
export const saved: Saved | null = text ? (JSON.parse(text) as Saved) : null;

/** The view of the first steps of the run. */
function viewOf({ view, moments }: Saved, path: Path): View {
  const { length } = path;
  const moment = moments[length];
  if (!moment || path.some((step, at) => step !== view.path[at]))
    throw new Error('This file has a different run. Reload the page to see it.');
  if (length === view.path.length) return view;
  const why = new Map(Object.entries(moment.why));
  return {
    ...view,
    path: [...path],
    steps: view.steps.slice(0, length),
    inner: view.inner?.filter(({ step }) => step + view.uncounted <= length) ?? null,
    fault: null,
    endings: [],
    world: moment.world,
    subjects: moment.subjects,
    properties: view.properties.map((property) => ({
      ...property,
      truth: property.truth.slice(0, length + 1),
      why: why.get(property.name) ?? null,
    })),
  };
}

function evaluationOf({ program, view, moments, formulas }: Saved, formula: Formula): Evaluation | undefined {
  if ('property' in formula) return formulas[formula.property];
  const worlds = moments.map(({ world }, at) => (at < view.uncounted ? null : world));
  return evaluateAlong(formula.expression, worlds, program);
}

export function answerFromFile<Q extends keyof Questions>(
  file: Saved,
  name: Q,
  question: Questions[Q][0],
): Questions[Q][1] {
  const answer =
    name === 'walk'
      ? viewOf(file, (question as Run).path)
      : name === 'evaluate'
        ? evaluationOf(file, question as Formula)
        : undefined;
  if (!answer) throw new Error('This file has one run. Use verdic explore to see more.');
  return answer as Questions[Q][1];
}
