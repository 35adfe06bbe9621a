// The page as one file, which `verdic check --out run.html` writes. The file has one run, and answers in place of the server.

import type { Evaluation, Explanation, Formula, Part, Path, Program, Questions, Run, View } from '../api.ts';
import { printable } from '../printable.ts';
import type { Wire } from '../wire/scenes.ts';
import { evaluateAlong } from './evaluate.ts';

export interface Saved {
  program: Program;
  run: Run;
  /** The view of the whole run. */
  view: View;
  /** For each world, what that view does not have. `why` explains the properties that are false, by name. */
  moments: (Pick<View, 'world' | 'subjects'> & { why: Record<string, Explanation> })[];
  /** The properties that are violated or reached somewhere, by name. */
  formulas: Record<string, Evaluation>;
  /** Only `verdic drive` writes it. */
  wire?: Wire;
}

const text = globalThis.document?.getElementById('saved')?.textContent;

/** `null` if the page comes from a server. */
export const saved: Saved | null = text ? printable(JSON.parse(text) as Saved) : null;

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
    reasons: [],
    world: moment.world,
    subjects: moment.subjects,
    properties: view.properties.map((property) => ({
      ...property,
      truth: property.truth.slice(0, length + 1),
      why: why.get(property.name) ?? null,
    })),
  };
}

/** Equal for texts that differ only in the white space outside their strings. */
const words = (text: string): string => (text.match(/"(?:[^"\\]|\\.)*"|\w+|\S/g) ?? []).join(' ');

/** A part with this text that needs no variable of a quantifier. */
function partNamed(part: Part, text: string): Part | undefined {
  if (part.bindings) return undefined;
  if (words(part.text) === words(text)) return part;
  return part.parts.map((inner) => partNamed(inner, text)).find((found) => found);
}

/** The values that the compiler has saved for a text: the name or the source of a property, or a part that every world has. */
function savedValues({ view, formulas }: Saved, text: string): Evaluation | undefined {
  for (const evaluation of Object.values(formulas)) {
    const worlds = 'worlds' in evaluation ? evaluation.worlds : [];
    const parts = worlds.map((whole) => whole && partNamed(whole, text));
    if (parts.some((part) => part) && parts.every((part) => part !== undefined)) return { worlds: parts };
  }
  const property = view.properties.find(({ name, source }) =>
    [name, words(source ?? name)].includes(words(text)),
  );
  const part = (truth: boolean | null) => (truth === null ? null : { text, value: String(truth), parts: [] });
  return property && { worlds: property.truth.map(part) };
}

function evaluationOf(file: Saved, formula: Formula): Evaluation | undefined {
  const { program, view, moments, formulas } = file;
  if ('property' in formula) return formulas[formula.property];
  const worlds = moments.map(({ world }, at) => (at < view.uncounted ? null : world));
  const own = evaluateAlong(formula.expression, worlds, program);
  return 'error' in own ? (savedValues(file, formula.expression) ?? own) : own;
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
  if (!answer) throw new Error('This file contains only one run. Use verdic explore to see others.');
  return answer as Questions[Q][1];
}
