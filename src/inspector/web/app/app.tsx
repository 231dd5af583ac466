/** The frame of the page: the header, the view that the address names, the strip, and the open dialog. */
import type { ComponentType } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { feedState, pageEnd } from '../data/feed.ts';
import { about, aboutRefusal, ownName, status } from '../data/node.ts';
import { isDelayed, silentSince } from '../data/query.ts';
import { openDialog } from '../grove/dialog-state.ts';
import { OverviewView } from '../overview/overview-view.tsx';
import { Icon } from '../parts/icon.tsx';
import { Lazy } from '../parts/lazy.tsx';
import { Age } from '../parts/time.tsx';
import { Blocked } from './blocked.tsx';
import { Header, titles } from './header.tsx';
import { NoticeList } from './notices.tsx';
import { route, type ViewName } from './route.ts';
import { Strip } from './strip.tsx';

/** The overview comes with the page, so that the first verdict needs no further request. */
const loaders: { readonly [view in Exclude<ViewName, 'overview'>]: () => Promise<ComponentType> } = {
  params: async () => (await import('./operator-views.ts')).ParamsView,
  members: async () => (await import('./operator-views.ts')).MembersView,
  apps: async () => (await import('./operator-views.ts')).AppsView,
  history: async () => (await import('./operator-views.ts')).HistoryView,
  node: async () => (await import('./operator-views.ts')).ThisNodeView,
  machines: async () => (await import('../machines/machines-view.tsx')).MachinesView,
  convergence: async () => (await import('../convergence/convergence-view.tsx')).ConvergenceView,
};

const loadDialogs = async () => (await import('./operator-views.ts')).Dialogs;

const sessionOver = { code: 'unauthorized', message: 'the session of this page is over' };

export function App() {
  const known = about.value;
  if (aboutRefusal.value !== null || known === null) return <Blocked refusal={aboutRefusal.value} />;
  if (pageEnd.value !== null) return <Blocked refusal={pageEnd.value} />;
  if (feedState.value === 'session-over') return <Blocked refusal={sessionOver} />;
  const isTrace = known.mode === 'trace';
  const view = isTrace ? 'machines' : route.value.view;
  return (
    <div class={`frame ${silentSince.value === null ? '' : 'silent'}`}>
      {/* No link: the address after `#` says which view is shown. */}
      <button type="button" class="skip" onClick={() => document.getElementById('main')?.focus()}>
        Skip to the content
      </button>
      <div class="head">
        <Header view={view} isTrace={isTrace} />
        <Silence />
      </div>
      <Main view={view} />
      {!isTrace && <Strip />}
      <OpenDialog />
      <NoticeList />
    </div>
  );
}

function OpenDialog() {
  const open = openDialog.value;
  if (open === null) return null;
  return open.kind === 'given' ? open.dialog : <Lazy load={loadDialogs} />;
}

function Main({ view }: { readonly view: ViewName }) {
  const main = useRef<HTMLElement>(null);
  const shown = useRef(view);
  // As after a link to another page: the view begins at its top, and the keyboard goes on from there.
  useLayoutEffect(() => {
    if (shown.current === view) return;
    shown.current = view;
    scrollTo(0, 0);
    main.current?.focus({ preventScroll: true });
  }, [view]);
  return (
    <main id="main" ref={main} tabIndex={-1}>
      {(view === 'machines' || view === 'convergence') && <h1 class="unseen">{titles[view]}</h1>}
      {view === 'overview' ? <OverviewView /> : <Lazy key={view} load={loaders[view]} />}
    </main>
  );
}

function Silence() {
  const since = silentSince.value;
  if (since === null) return null;
  const isLate = isDelayed.value && feedState.value === 'live';
  const causes: { readonly [state: string]: string } = {
    'too-many': 'Too many pages of this node are open: close one, and reload this one.',
    refused:
      'The node answers requests, but not the WebSocket /api/feed: a proxy in between has to forward it.',
  };
  return (
    <p class="silence" role="alert">
      <Icon name="warning" />
      <span>
        <strong>
          <bdi>{ownName()}</bdi> {isLate ? 'answers late' : 'does not answer'}.
        </strong>{' '}
        {status.value !== null && <Age since={since} />}{' '}
        {causes[feedState.value] ??
          (isLate
            ? 'The node or the line to it is slow.'
            : 'The page goes on by itself when the node is back.')}
      </span>
    </p>
  );
}
