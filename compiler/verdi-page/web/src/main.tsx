import { render } from 'preact';
import { format, parse } from './address.ts';
import { App } from './app.tsx';
import { saved } from './saved/file.ts';

if (saved) {
  // The address may be from an earlier file of the same name, which had another run.
  const { path, at } = parse(location.hash);
  history.replaceState(
    null,
    '',
    format({ ...saved.run, at: path?.join() === saved.run.path.join() ? at : null, tab: 'explore' }),
  );
  document.title = saved.program.checks[saved.run.check]?.title ?? document.title;
}

const masthead = (
  <h1>
    verdic <span>{saved?.wire ? 'drive' : saved ? 'check' : 'explore'}</span>
  </h1>
);

const root = document.getElementById('app');
if (root) {
  root.replaceChildren();
  render(<App masthead={masthead} />, root);
}
