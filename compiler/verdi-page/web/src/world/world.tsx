// The world at the cursor, with the changes of the step that led to it.

import { useLayoutEffect, useState } from 'preact/hooks';
import { reveal } from '../reveal.ts';
import type { Frame } from '../run/walk.ts';
import { CHARACTER_PX, useWidth } from '../width.ts';
import { Packets } from './packets.tsx';
import { type Table, type TableRow, type Worlds, split, tables } from './tables.ts';
import { Tree } from './tree.tsx';

/** A table with more rows than this hides those that have their initial values. */
const ROWS_MAX = 8;
const COLUMN_MIN_PX = 130;
const CELL_PADDING_PX = 14;
const HEAD_PX = 30;

interface TableProps {
  table: Table;
  /** The node that took the last step. */
  active: string | undefined;
  names_px: number;
  width_px: number;
}

function StateTable({ table: { columns, rows }, active, names_px, width_px }: TableProps) {
  const [showsAll, setShowsAll] = useState(false);
  const hidden = rows.length > ROWS_MAX ? rows.filter((row) => row.initial) : [];
  const column_px = Math.floor((width_px - names_px) / columns.length);
  const room = Math.floor((column_px - CELL_PADDING_PX) / CHARACTER_PX);
  return (
    <div>
      <table class="state" style={{ width: `${names_px + column_px * columns.length}px` }}>
        <thead>
          <tr>
            <td style={{ width: `${names_px}px` }} />
            {columns.map((name) => (
              <th key={name} scope="col" class={name === active ? 'active' : ''}>
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows
            .filter((row) => showsAll || !hidden.includes(row))
            .map(({ name, modifier, cells }) => (
              <tr key={name}>
                <th scope="row">
                  {name} {modifier ? <small>{modifier}</small> : null}
                </th>
                {cells.map((diff, at) => (
                  <td key={columns[at]} class={diff.kind === 'same' ? '' : 'edited'}>
                    <Tree label={null} diff={diff} room={room} />
                  </td>
                ))}
              </tr>
            ))}
        </tbody>
      </table>
      {hidden.length > 0 ? (
        <button type="button" class="link" aria-expanded={showsAll} onClick={() => setShowsAll(!showsAll)}>
          {showsAll ? 'Hide' : 'Show'}{' '}
          {hidden.length === 1
            ? '1 field with its initial value'
            : `${hidden.length} fields with their initial values`}
        </button>
      ) : null}
    </div>
  );
}

interface ContentsProps {
  worlds: Worlds;
  active: string | undefined;
  width_px: number;
  wanted: (text: string) => boolean;
}

function Contents({ worlds, active, width_px, wanted }: ContentsProps) {
  // A filter that matches no node is meant for messages.
  const nodes = worlds.now.nodes.filter((node) => wanted(node.name));
  const all = tables(worlds, nodes.length > 0 ? nodes : worlds.now.nodes);
  const longest_px = (text: (row: TableRow) => string) =>
    Math.max(0, ...all.flatMap(({ rows }) => rows.map((row) => text(row).length))) * CHARACTER_PX +
    CELL_PADDING_PX;
  // A modifier may move to the next line, but a name stays whole.
  const whole_px = Math.min(
    width_px / 4,
    longest_px(({ name, modifier }) => `${name} ${modifier ?? ''}`),
  );
  const names_px = Math.floor(
    Math.min(
      width_px / 2,
      Math.max(
        whole_px,
        longest_px(({ name }) => name),
      ),
    ),
  );
  // Nodes that do not fit side by side get another table, because scrolling sideways would cut their words.
  const fitting = all.flatMap((table) => split(table, Math.floor((width_px - names_px) / COLUMN_MIN_PX)));
  return (
    <>
      {fitting.map((table) => (
        <StateTable
          key={`${table.kind} ${table.columns[0]}`}
          table={table}
          active={active}
          names_px={names_px}
          width_px={width_px}
        />
      ))}
      <Packets now={worlds.now} before={worlds.before} wanted={wanted} />
    </>
  );
}

export function WorldPanel({ frame, wanted }: { frame: Frame; wanted: (text: string) => boolean }) {
  const { at, run, now, before } = frame;
  const [body, width_px] = useWidth<HTMLDivElement>();
  useLayoutEffect(() => {
    const names_px = body.current?.querySelector<HTMLElement>('thead td')?.offsetWidth ?? 0;
    reveal(body.current, '.edited', { top: HEAD_PX, left: names_px });
  }, [frame]);
  const common = { active: now.steps.at(-1)?.node, width_px, wanted };
  return (
    <section class="world panel" aria-label="World">
      <div class="head">
        <h2>
          {at < run.uncounted
            ? 'World before the start'
            : at === run.uncounted
              ? 'Initial world'
              : `World after step ${at - run.uncounted}`}
        </h2>
        {at > 0 ? (
          <p class="legend" aria-hidden="true">
            <del>before</del> <ins>after</ins>
          </p>
        ) : null}
      </div>
      <div ref={body} class="body" tabIndex={0} role="group" aria-label="State and packets">
        {now.world ? (
          <Contents worlds={{ now: now.world, before: before?.world ?? null, last: run.world }} {...common} />
        ) : (
          <p class="bad">The run ends in a runtime error: {now.fault}</p>
        )}
        {now.subjects.map((subject, at) =>
          subject ? (
            <section key={subject.title} aria-label={subject.title}>
              <h2>The same world in {subject.title}</h2>
              <Contents
                worlds={{
                  now: subject.world,
                  before: before?.subjects[at]?.world ?? null,
                  last: run.subjects[at]?.world ?? null,
                }}
                {...common}
              />
            </section>
          ) : null,
        )}
      </div>
    </section>
  );
}
