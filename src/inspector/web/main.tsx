/** The entry point of the inspector's page: it opens the feed, loads the node's state and draws the page. */
import '@fontsource-variable/atkinson-hyperlegible-next/wght.css';
import '@fontsource-variable/atkinson-hyperlegible-mono/wght.css';
import './styles/index.css';
import { effect } from '@preact/signals';
import { render } from 'preact';
import { App } from './app/app.tsx';
import { feedState, onFrame, openFeed } from './data/feed.ts';
import { about, loadAbout } from './data/node.ts';
import { fallSilent, followQueries } from './data/query.ts';
import { askAbout } from './data/request.ts';

/** A session lasts as long as requests renew it, and the feed makes none. */
const renewMs = 10 * 60_000;

const page = document.getElementById('page');
if (page === null) throw new Error('index.html has no element #page');

await loadAbout();
page.replaceChildren();
render(<App />, page);

if (about.value?.mode === 'node') {
  followQueries();
  effect(() => {
    if (feedState.value === 'lost' || feedState.value === 'too-many') fallSilent();
  });
  // A feed ends when the key gets another role, and the buttons follow the new one.
  onFrame(({ type }) => {
    if (type === 'hello' && about.value?.role !== undefined) void renewAbout();
  });
  openFeed();
  setInterval(() => void askAbout(), renewMs);
}

async function renewAbout(): Promise<void> {
  const answer = await askAbout();
  if (answer.ok) about.value = answer.value;
}
