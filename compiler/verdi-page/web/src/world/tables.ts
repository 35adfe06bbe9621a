// Arranges a world in tables: one for each kind of node, with a column for each node and a row for each field.

import type { Field, Node, World } from '../api.ts';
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

/** A service shows a field of its own only from its first handle on, so a field may be missing. */
const fieldOf = (node: Node | undefined, name: string) => node?.fields.find((field) => field.name === name);

const text = (field: Field | undefined): string | undefined => field?.shown ?? field?.value;

const timers = (node: Node | undefined): string | undefined => node && `set[${node.timers.join(', ')}]`;

function nodeTable(kind: string, nodes: Node[], worlds: Worlds): Table {
  const within = (world: World | null) =>
    nodes.map(({ name }) => world?.nodes.find((node) => node.name === name));
  const before = within(worlds.before);
  const all = [...nodes, ...before, ...within(worlds.last)].filter((node) => node !== undefined);
  const isInitial = (name: string): boolean => all.every((node) => fieldOf(node, name)?.first ?? true);
  // What a service keeps to itself matters only while it holds something for a client.
  const fields = (nodes[0]?.fields ?? []).filter(({ name, is_internal }) => !is_internal || !isInitial(name));
  const rows = fields.map(({ name, durability }): TableRow => ({
    name,
    modifier: durability === 'volatile' ? null : durability,
    cells: nodes.map((node, at) => cell(text(fieldOf(before[at], name)), text(fieldOf(node, name)) ?? '')),
    initial: isInitial(name),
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

/** A table as several with at most `columns_max` columns each, of about the same width. */
export function split(table: Table, columns_max: number): Table[] {
  const size = Math.ceil(table.columns.length / Math.ceil(table.columns.length / Math.max(1, columns_max)));
  return Array.from({ length: Math.ceil(table.columns.length / size) }, (_, at) => {
    const part = <T>(all: T[]) => all.slice(at * size, (at + 1) * size);
    const rows = table.rows.map((row) => ({ ...row, cells: part(row.cells) }));
    return { ...table, columns: part(table.columns), rows };
  });
}

/** The tables for some nodes of a world, and for the variables of the network. Nodes without state have no table. */
export function tables(worlds: Worlds, nodes: Node[]): Table[] {
  const kinds = [...new Set(nodes.map(kindOf))];
  const ofKind = (kind: string) => nodes.filter((node) => kindOf(node) === kind);
  return [...kinds.map((kind) => nodeTable(kind, ofKind(kind), worlds)), networkTable(worlds)].filter(
    ({ rows }) => rows.length > 0,
  );
}
