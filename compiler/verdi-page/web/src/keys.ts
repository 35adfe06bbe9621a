// Keyboard shortcuts.

import { useLayoutEffect } from 'preact/hooks';

/** Calls the action for a key, unless the user is typing or holds a modifier. A menu keeps only the keys without an action. */
export function useKeys(actions: Record<string, (event: KeyboardEvent) => void>) {
  useLayoutEffect(() => {
    const press = (event: KeyboardEvent) => {
      const typing =
        event.target instanceof HTMLElement &&
        event.target.matches('input:not([type=checkbox]), dialog, dialog *');
      const action = actions[event.key];
      if (!action || typing || event.ctrlKey || event.metaKey || event.altKey) return;
      event.preventDefault();
      action(event);
    };
    addEventListener('keydown', press);
    return () => removeEventListener('keydown', press);
  });
}
