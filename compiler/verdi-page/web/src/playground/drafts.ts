// The user's texts, in the browser's storage. Each draft has its own key, so tabs never write a shared list.

export interface Draft {
  /** The key in the storage. A template that has not been edited has its name here, and is not stored. */
  id: string;
  text: string;
  edited_ms: number;
}

const PREFIX = 'verdi.draft.';
const CURRENT = 'verdi.current';

/** The drafts that the storage has refused, because it is full or disabled. They last as long as the page. */
const unsaved = new Map<string, Draft>();

export const hasUnsaved = (): boolean => unsaved.size > 0;

export const isTemplate = ({ id }: Draft): boolean => !id.startsWith(PREFIX);

/** The result of an access to the storage, or `null` if it fails. */
function attempt<T>(access: () => T): T | null {
  try {
    return access();
  } catch {
    return null;
  }
}

function parse(json: string | null): Draft | null {
  const { id, text, edited_ms } = JSON.parse(json ?? '{}') as Record<string, unknown>;
  const isValid = typeof id === 'string' && typeof text === 'string' && typeof edited_ms === 'number';
  return isValid ? { id, text, edited_ms } : null;
}

const load = (id: string) => unsaved.get(id) ?? attempt(() => parse(localStorage.getItem(id)));

/** All drafts, the newest first. */
export function listDrafts(): Draft[] {
  const stored = attempt(() => Object.keys(localStorage).filter((key) => key.startsWith(PREFIX))) ?? [];
  return [...new Set([...stored, ...unsaved.keys()])]
    .flatMap((id) => load(id) ?? [])
    .sort((a, b) => b.edited_ms - a.edited_ms);
}

/** Stores the new text of a draft. If another tab has changed that draft, the text becomes a new draft. */
export function saveDraft(text: string, previous?: Draft, edited_ms = Date.now()): Draft {
  const canReplace = previous && load(previous.id)?.text === previous.text;
  const id = canReplace ? previous.id : PREFIX + crypto.getRandomValues(new Uint32Array(2)).join('-');
  const draft = { id, text, edited_ms };

  try {
    localStorage.setItem(id, JSON.stringify(draft));
    unsaved.delete(id);
  } catch {
    unsaved.set(id, draft);
  }
  return draft;
}

/** The draft that has this text. It is created if there is none. */
export const ensureDraft = (text: string, edited_ms?: number): Draft =>
  listDrafts().find((draft) => draft.text === text) ?? saveDraft(text, undefined, edited_ms);

/** Deletes a draft, unless another tab has changed it. */
export function deleteDraft({ id, text }: Draft) {
  if (load(id)?.text !== text) return;
  unsaved.delete(id);
  attempt(() => localStorage.removeItem(id));
}

/** Records what this tab shows, for a reload. */
export function rememberCurrent(draft: Draft) {
  attempt(() => {
    // If the new text does not fit, a reload must not bring back an older one.
    sessionStorage.removeItem(CURRENT);
    sessionStorage.setItem(CURRENT, JSON.stringify(draft));
  });
}

/** Whether this tab has not yet shown a model. */
export const isNewTab = (): boolean => attempt(() => sessionStorage.getItem(CURRENT)) === null;

/** What this tab showed before it was reloaded. A new tab gets the newest draft. */
export function restoreCurrent(): Draft | undefined {
  const current = attempt(() => parse(sessionStorage.getItem(CURRENT)));
  if (!current) return listDrafts()[0];
  return isTemplate(current) ? current : ensureDraft(current.text);
}
