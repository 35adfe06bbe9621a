// The text that is being edited, and the ways to replace it: the menu, and links.

import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import {
  type Draft,
  deleteDraft,
  ensureDraft,
  hasUnsaved,
  isTemplate,
  listDrafts,
  rememberCurrent,
  restoreCurrent,
  saveDraft,
} from './drafts.ts';
import type { Template } from './engine/protocol.ts';
import { type Link, parseLink } from './link.ts';

export const fromTemplate = ({ name, text }: Pick<Template, 'name' | 'text'>): Draft => ({
  id: name,
  text,
  edited_ms: 0,
});

export const EMPTY = fromTemplate({ name: 'empty', text: '' });

interface State {
  draft: Draft;
  /** Rises whenever another model is opened. Each gets a new editor, and its own verdicts. */
  generation: number;
  notice: string | null;
}

function opened({ draft: previous, generation }: State, draft: Draft): State {
  const leavesDraft = !isTemplate(previous) && previous.id !== draft.id;
  const notice = leavesDraft ? 'Your previous text is in the menu, under “Your drafts”.' : null;
  // Another tab may have changed or deleted the stored copy.
  if (leavesDraft) ensureDraft(previous.text);
  return { draft, generation: generation + 1, notice };
}

function followed(state: State, link: Link, templates: Template[]): State {
  if ('error' in link) return { ...state, notice: link.error };

  const template = templates.find(({ name, text }) =>
    'source' in link ? text === link.source : name === link.template,
  );
  if (template) return opened(state, fromTemplate(template));
  if ('source' in link) return opened(state, ensureDraft(link.source));
  return { ...state, notice: 'This link names a template that does not exist.' };
}

export function useWorkspace(templates: Template[]) {
  const fallback = templates[0] ? fromTemplate(templates[0]) : EMPTY;
  const [state, setState] = useState<State>(() => ({
    draft: restoreCurrent() ?? fallback,
    generation: 0,
    notice: null,
  }));
  // Several edits can arrive between two renders, and each is stored at once.
  const latest = useRef(state);
  const update = (change: (state: State) => State) => {
    latest.current = change(latest.current);
    rememberCurrent(latest.current.draft);
    setState(latest.current);
  };

  useLayoutEffect(() => {
    const follow = () => {
      const link = parseLink(location.hash);
      update((state) => (link ? followed(state, link, templates) : state));
      // Otherwise a reload would open the link again, instead of the edited text.
      if (link) history.replaceState(null, '', '#');
    };
    // When another tab overwrites the open draft, this tab's text needs a draft of its own.
    const keep = ({ key, newValue }: StorageEvent) => {
      const { id, text, edited_ms } = latest.current.draft;
      if (key !== id || newValue === null) return;
      update((state) => ({ ...state, draft: ensureDraft(text, edited_ms) }));
    };
    const warn = (event: Event) => hasUnsaved() && event.preventDefault();

    follow();
    addEventListener('hashchange', follow);
    addEventListener('storage', keep);
    addEventListener('beforeunload', warn);
    return () => {
      removeEventListener('hashchange', follow);
      removeEventListener('storage', keep);
      removeEventListener('beforeunload', warn);
    };
  }, []);

  return {
    ...state,
    open: (draft: Draft) => update((state) => opened(state, draft)),
    edit: (text: string) => update((state) => ({ ...state, draft: saveDraft(text, state.draft) })),
    dismiss: () => update((state) => ({ ...state, notice: null })),
    remove: () =>
      update(({ draft, generation }) => {
        deleteDraft(draft);
        return { draft: listDrafts()[0] ?? fallback, generation: generation + 1, notice: null };
      }),
  };
}

export type Workspace = ReturnType<typeof useWorkspace>;
