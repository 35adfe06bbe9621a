// Evaluates expressions in a saved page, which has printed worlds but no compiler. It knows no types and no functions, and refuses whatever
// would need them. The browser tests compare its results with those of the server.

import type { Evaluation, Part, Program, World } from '../api.ts';
import { tokens } from '../source/tokens.ts';
import { type Part as Field, type Value, parseValue } from '../world/value.ts';
import { formatDuration, parseDuration } from './duration.ts';
import { type Expr, Unsupported, parseExpression } from './syntax.ts';

const NOTE =
  'a saved page evaluates its properties, fields, indexes, comparisons, logic, +, -, *, len, is_empty, get, or, quantifiers, count and sum; verdic explore evaluates any expression';

/** The expression has no value in this world. */
class Fault extends Error {}

interface Scope {
  world: World;
  variables: ReadonlyMap<string, Value>;
  /** Whether the program has a word, so that it may be a constructor. */
  isWord: (word: string) => boolean;
}

function refuse(message: string): never {
  throw new Unsupported(message);
}

const atom = (value: string | boolean | bigint): Value => ({ text: String(value), open: '', parts: [] });
const list = (items: Value[]): Value => parseValue(`[${items.map(({ text }) => text).join(', ')}]`);

/** A constructor with its fields. A tuple has no name. */
function data(name: string, fields: Field[]): Value {
  const texts = fields.map(({ label, value }) => (label === null ? value.text : `${label}: ${value.text}`));
  return fields.length === 0
    ? atom(name)
    : { text: `${name}(${texts.join(', ')})`, open: `${name}(`, parts: fields };
}

function sortOf({ text, open }: Value): string {
  if (open.endsWith('[')) return open.slice(0, -1) || 'list';
  if (open === 'Some(' || text === 'None') return 'option';
  if (parseDuration(text) !== null) return 'time';
  return /^-?\d+$/.test(text)
    ? 'int'
    : /^(?:true|false)$/.test(text)
      ? 'bool'
      : text.startsWith('"')
        ? 'string'
        : 'data';
}

const int = (value: Value): bigint =>
  sortOf(value) === 'int' ? BigInt(value.text) : refuse(`\`${value.text}\` is not a number`);
const bool = (value: Value): boolean =>
  sortOf(value) === 'bool' ? value.text === 'true' : refuse(`\`${value.text}\` is not a condition`);

function number(result: bigint): Value {
  if (BigInt.asIntN(64, result) !== result) throw new Fault('overflow');
  return atom(result);
}

function literal(text: string): Value {
  if (!/^\d/.test(text)) return atom(text);
  const plain = text.replaceAll('_', '');
  const length_us = parseDuration(plain);
  const amount = length_us ?? int(atom(plain));
  if (BigInt.asIntN(64, amount) !== amount) refuse(`\`${text}\` is too large`);
  return atom(length_us === null ? amount : formatDuration(amount));
}

function requireSameSort(a: Value, b: Value) {
  if (sortOf(a) !== sortOf(b)) refuse(`\`${a.text}\` and \`${b.text}\` have different types`);
}

/** A number, or the microseconds of a time. */
const amountOf = (value: Value): bigint => parseDuration(value.text) ?? int(value);

/** The result of arithmetic on numbers or times, with the sort of one operand. */
function like(operand: Value, amount: bigint): Value {
  const checked = number(amount);
  return sortOf(operand) === 'time' ? atom(formatDuration(amount)) : checked;
}

/** An operator for two numbers or two times. */
const onAmounts =
  (operate: (a: bigint, b: bigint) => bigint | boolean) => (left: Value, later: () => Value) => {
    const right = later();
    requireSameSort(left, right);
    const result = operate(amountOf(left), amountOf(right));
    return typeof result === 'boolean' ? atom(result) : like(left, result);
  };

function elements(value: Value): Value[] {
  return ['list', 'set'].includes(sortOf(value))
    ? value.parts.map((part) => part.value)
    : refuse(`\`${value.text}\` is not a list or a set`);
}

const constructorOf = ({ text, open }: Value): string => (open === '' ? text : open.slice(0, -1));

/** The user need not write the labels of fields. */
function haveSameFields(a: Value, b: Value): boolean {
  return (
    a.parts.length === b.parts.length &&
    a.parts.every(({ label }, at) => label === null || label === (b.parts[at]?.label ?? label))
  );
}

function equal(a: Value, b: Value): boolean {
  requireSameSort(a, b);
  if (!a.open.endsWith('[') && constructorOf(a) === constructorOf(b) && !haveSameFields(a, b)) {
    refuse(`\`${a.text}\` and \`${b.text}\` need the same fields, in the same order`);
  }
  if (a.open === '' || sortOf(a) === 'map') return a.text === b.text;
  return (
    a.open === b.open &&
    a.parts.length === b.parts.length &&
    a.parts.every(({ value }, at) => equal(value, b.parts[at]?.value ?? value))
  );
}

const entry = (map: Value, key: Value): Value | undefined =>
  map.parts.find(({ label }) => equal(parseValue(label ?? ''), key))?.value;

function named(name: string, { world, variables, isWord }: Scope): Value {
  const printed =
    world.nodes.find((node) => node.name === name)?.name ??
    world.network.find((variable) => variable.name === name)?.value;
  const known = variables.get(name) ?? (printed === undefined ? undefined : parseValue(printed));
  if (known) return known;
  const nodes = world.nodes.filter((node) => name === 'Node' || node.name.startsWith(`${name}[`));
  if (nodes.length > 0) return list(nodes.map((node) => atom(node.name)));
  return /^[A-Z]/.test(name) && isWord(name)
    ? atom(name)
    : refuse(`\`${name}\` is unknown in this saved page`);
}

function field(of: Value, name: string, { nodes }: World): Value {
  const node = nodes.find((node) => node.name === of.text);
  // Properties read the fields of a system that a transformer wraps as if they were the node's own. Those of the wrapper come first, and hide them.
  const found = node?.fields.find((field) => field.name.replace(/^(?:inner\.)+/, '') === name);
  if (found) return parseValue(found.value);
  if (node && name === 'index') return atom(/\[(\d+)]$/.exec(node.name)?.[1] ?? '0');
  return (
    (sortOf(of) === 'data' && of.parts.find(({ label }) => label === name)?.value) ||
    refuse(`\`${of.text}\` has no field \`${name}\` here`)
  );
}

function indexed(of: Value, index: Value): Value {
  const found =
    sortOf(of) === 'map'
      ? entry(of, index)
      : sortOf(of) === 'list'
        ? elements(of)[Number(int(index))]
        : refuse(`\`${of.text}\` cannot be indexed`);
  if (!found) throw new Fault(`there is no element ${index.text}`);
  return found;
}

/** The methods by their names and numbers of arguments. Each returns `undefined` for a value that does not have it. */
const METHODS: Record<string, (of: Value, ...args: Value[]) => Value | undefined> = {
  'len/0': (of) => atom(BigInt(size(of))),
  'is_empty/0': (of) => atom(size(of) === 0),
  'get/1': (of, key) => {
    if (sortOf(of) !== 'map') return undefined;
    const value = entry(of, key);
    return value ? data('Some', [{ label: null, value }]) : atom('None');
  },
  'get/2': (of, key, otherwise) => (sortOf(of) === 'map' ? (entry(of, key) ?? otherwise) : undefined),
  'or/1': (of, otherwise) => (sortOf(of) === 'option' ? (of.parts[0]?.value ?? otherwise) : undefined),
};

const size = (of: Value): number => (sortOf(of) === 'map' ? of.parts : elements(of)).length;

function call(callee: Expr, args: Field[], scope: Scope): Value {
  if (callee.kind === 'name' && /^[A-Z]/.test(callee.text)) return data(named(callee.text, scope).text, args);
  const method = callee.kind === 'field' ? METHODS[`${callee.name}/${args.length}`] : undefined;
  const result =
    callee.kind === 'field' && method?.(evaluate(callee.of, scope), ...args.map(({ value }) => value));
  return result || refuse('a saved page cannot call this function');
}

const contains = (all: Value, one: Value): boolean =>
  sortOf(all) === 'map' ? entry(all, one) !== undefined : elements(all).some((other) => equal(other, one));

/** The right operand is a function, because `&&`, `||` and `==>` may not need it. */
const OPERATORS: Record<string, (left: Value, right: () => Value) => Value> = {
  '==>': (left, right) => atom(!bool(left) || bool(right())),
  '||': (left, right) => atom(bool(left) || bool(right())),
  '&&': (left, right) => atom(bool(left) && bool(right())),
  '==': (left, right) => atom(equal(left, right())),
  '!=': (left, right) => atom(!equal(left, right())),
  '<': onAmounts((a, b) => a < b),
  '<=': onAmounts((a, b) => a <= b),
  '>': onAmounts((a, b) => a > b),
  '>=': onAmounts((a, b) => a >= b),
  in: (left, right) => atom(contains(right(), left)),
  'not in': (left, right) => atom(!contains(right(), left)),
  '+': onAmounts((a, b) => a + b),
  '-': onAmounts((a, b) => a - b),
  '*': (left, right) => number(int(left) * int(right())),
};

type Loop = Extract<Expr, { kind: 'loop' }>;

/** The values of the body of a loop. They are computed on demand, because a quantifier stops at the first one that settles it. */
function* bodies(loop: Loop, scope: Scope, depth = 0): Generator<Value> {
  const binder = loop.binders[depth];
  if (binder) {
    for (const value of elements(evaluate(binder[1], scope)))
      yield* bodies(loop, { ...scope, variables: new Map(scope.variables).set(binder[0], value) }, depth + 1);
  } else if (!loop.filter || bool(evaluate(loop.filter, scope))) yield evaluate(loop.body, scope);
}

function looped(loop: Loop, scope: Scope): Value {
  if (loop.form === 'list') return list([...bodies(loop, scope)]);
  if (loop.form === 'count' || loop.form === 'sum')
    return [...bodies(loop, scope)].reduce((sum, term) => number(int(sum) + int(term)), atom(0n));
  const decisive = loop.form === 'exists';
  for (const value of bodies(loop, scope)) if (bool(value) === decisive) return atom(decisive);
  return atom(!decisive);
}

function evaluate(expr: Expr, scope: Scope): Value {
  const of = (operand: Expr) => evaluate(operand, scope);
  switch (expr.kind) {
    case 'literal':
      return literal(expr.text);
    case 'name':
      return named(expr.text, scope);
    case 'list':
      return list(expr.items.map(of));
    case 'tuple':
      return data(
        '',
        expr.items.map((item) => ({ label: null, value: of(item) })),
      );
    case 'unary': {
      const operand = of(expr.operand);
      return expr.operator === '!' ? atom(!bool(operand)) : like(operand, -amountOf(operand));
    }
    case 'binary':
      return (
        OPERATORS[expr.operator]?.(of(expr.left), () => of(expr.right)) ??
        refuse(`\`${expr.operator}\` is not supported here`)
      );
    case 'field':
      return field(of(expr.of), expr.name, scope.world);
    case 'index':
      return indexed(of(expr.of), of(expr.index));
    case 'call':
      return call(
        expr.callee,
        expr.args.map(({ label, value }) => ({ label, value: of(value) })),
        scope,
      );
    case 'loop':
      return looped(expr, scope);
  }
}

/** The capitalized words of a text, outside its comments and strings. */
const capitalized = (text: string): string[] =>
  text
    .split('\n')
    .flatMap(tokens)
    .flatMap(({ kind, text }) => (kind === 'type' ? [text] : []));

export function evaluateAlong(
  text: string,
  worlds: readonly (World | null)[],
  { files, imported }: Pick<Program, 'files' | 'imported'>,
): Evaluation {
  const printed = worlds.flatMap(
    (world) => world?.nodes.flatMap(({ fields }) => fields.map(({ value }) => value)) ?? [],
  );
  const words = new Set(
    ['Some None', ...[...files, ...imported].map((file) => file.text), ...printed].flatMap(capitalized),
  );
  const partOf = (expr: Expr, world: World): Part => {
    try {
      return {
        text,
        value: evaluate(expr, { world, variables: new Map(), isWord: (word) => words.has(word) }).text,
        parts: [],
      };
    } catch (error) {
      if (error instanceof Fault) return { text, fault: error.message, parts: [] };
      throw error;
    }
  };
  try {
    const expr = parseExpression(text);
    return { worlds: worlds.map((world) => world && partOf(expr, world)) };
  } catch (error) {
    if (error instanceof Unsupported) return { error: { message: error.message, notes: [NOTE] } };
    throw error;
  }
}
