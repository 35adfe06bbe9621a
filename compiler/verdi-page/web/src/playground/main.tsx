import { render } from 'preact';
import { setBackend } from '../api.ts';
import { fetchTemplates, startEngine } from './engine/browser.ts';
import { Playground } from './playground.tsx';

const engine = startEngine();
// If the module fails to load, every call of the engine reports the reason.
engine.ready.catch(() => {});
setBackend((name, question) => engine.ask(name, question));

// Without the templates, the page shows a message, and the drafts are still there.
const templates = await fetchTemplates().catch(() => []);

const root = document.getElementById('app');
if (root) {
  root.replaceChildren();
  render(<Playground engine={engine} templates={templates} />, root);
}
