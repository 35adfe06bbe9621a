// Arranges a world in tables: one for each kind of node, with a column for each node and a row for each field.

import type { Node, World } from '../api.ts';
import { type Diff, diff } from './diff.ts';
import { parseValue } from './value.ts';

export interface TableRow {
  name: string;
  /** `durable` or `ghost`, if the field is. */
  modifier: string | null;
  cells: Diff[];
  /** Whether the field has its initial value at all nodes, in all worlds that were given. */
  initial: boolean;
}

export interface Table {
  kind: string;
  columns: string[];
  rows: TableRow[];
}

/** The world at the cursor, the one before it, and the last one of the run. */
export interface Worlds {
  now: World;
  before: World | null;
  last: World | null;
}

const kindOf = (node: Node): string => node.name.replace(/\[\d+\]$/, '');

const cell = (old: string | undefined, text: string): Diff => diff(parseValue(old ?? text), parseValue(text));

const timers = (node: Node | undefined): string | undefined => node && `set[${node.timers.join(', ')}]`;

function nodeTable(kind: string, nodes: Node[], worlds: Worlds): Table {
  const within = (world: World | null) =>
    nodes.map(({ name }) => world?.nodes.find((node) => node.name === name));
  const before = within(worlds.before);
  const all = [...nodes, ...before, ...within(worlds.last)].filter((node) => node !== undefined);
  const rows = (nodes[0]?.fields ?? []).map(({ name, durability }, field): TableRow => ({
    name,
    modifier: durability === 'volatile' ? null : durability,
    cells: nodes.map((node, at) => cell(before[at]?.fields[field]?.value, node.fields[field]?.value ?? '')),
    initial: all.every((node) => node.fields[field]?.first),
  }));
  if (all.some((node) => node.timers.length > 0)) {
    rows.push({
      name: rows.some(({ name }) => name === 'timers') ? 'armed timers' : 'timers',
      modifier: null,
      cells: nodes.map((node, at) => cell(timers(before[at]), timers(node) ?? '')),
      initial: false,
    });
  }
  return { kind, columns: nodes.map((node) => node.name), rows };
}

function networkTable({ now, before }: Worlds): Table {
  const rows = now.network.map(({ name, value }, at) => ({
    name,
    modifier: null,
    cells: [cell(before?.network[at]?.value, value)],
    initial: false,
  }));
  return { kind: 'network', columns: ['Network'], rows };
}

/** The tables for some nodes of a world, and for the variables of the network. Nodes without state have no table. */
export function tables(worlds: Worlds, nodes: Node[]): Table[] {
  const kinds = [...new Set(nodes.map(kindOf))];
  const ofKind = (kind: string) => nodes.filter((node) => kindOf(node) === kind);
  return [...kinds.map((kind) => nodeTable(kind, ofKind(kind), worlds)), networkTable(worlds)].filter(
    ({ rows }) => rows.length > 0,
  );
}
