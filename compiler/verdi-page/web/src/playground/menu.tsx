// The choice of a template or a draft.

import { type Draft, isTemplate, listDrafts } from './drafts.ts';
import type { Template } from './engine/protocol.ts';
import { EMPTY, fromTemplate } from './workspace.ts';

const TIME = new Intl.DateTimeFormat(undefined, { dateStyle: 'medium', timeStyle: 'short' });

const titleOf = ({ text, edited_ms }: Draft) =>
  `${/^system (\w{1,40})/m.exec(text)?.[1] ?? 'Untitled'} (${TIME.format(new Date(edited_ms))})`;

interface MenuProps {
  templates: Template[];
  current: Draft;
  open: (draft: Draft) => void;
}

export function Menu({ templates, current, open }: MenuProps) {
  const drafts = listDrafts();
  // Another tab may have deleted the draft that is open here.
  if (!isTemplate(current) && !drafts.some(({ id }) => id === current.id)) drafts.unshift(current);

  const choose = (id: string) =>
    open(
      [...listDrafts(), ...templates.map(fromTemplate), EMPTY].find((draft) => draft.id === id) ?? current,
    );
  return (
    <select
      aria-label="Templates and drafts"
      value={current.id}
      onChange={(event) => choose(event.currentTarget.value)}
    >
      {drafts.length > 0 ? (
        <optgroup label="Your drafts">
          {drafts.map((draft) => (
            <option key={draft.id} value={draft.id}>
              {titleOf(draft)}
            </option>
          ))}
        </optgroup>
      ) : null}
      <optgroup label="Templates">
        {templates.map(({ name, about }) => (
          <option key={name} value={name}>
            {name}: {about}
          </option>
        ))}
        <option value={EMPTY.id}>an empty file</option>
      </optgroup>
    </select>
  );
}
