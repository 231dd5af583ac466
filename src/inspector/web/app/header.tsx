/** The top of every view: which node this is, how its grove stands, and the way to the other views. */
import { useEffect } from 'preact/hooks';
import { type FeedState, feedState } from '../data/feed.ts';
import { about, ownName, serverQuery, standingQuery, status } from '../data/node.ts';
import { isDelayed, silentSince } from '../data/query.ts';
import { groveVerdict } from '../data/verdict.ts';
import { Icon } from '../parts/icon.tsx';
import { addressOf, type ViewName } from './route.ts';
import { nextTheme, theme } from './theme.ts';

export const titles: { readonly [name in ViewName]: string } = {
  overview: 'Overview',
  params: 'Params',
  members: 'Members',
  apps: 'Apps',
  history: 'History',
  node: 'This node',
  machines: 'Statecharts',
  convergence: 'Convergence',
};

const tabs = ['overview', 'params', 'members', 'apps', 'history', 'node', 'machines'] as const;

export function Header({ view, isTrace }: { readonly view: ViewName; readonly isTrace: boolean }) {
  return (
    <header class="top">
      <div class="this-node">
        <svg class="mark" viewBox="0 0 32 32" aria-hidden="true">
          <path d="M16 9 9.500 21.500M16 9l6.500 12.500M9.500 22h13" />
          <circle cx="16" cy="9" r="5.500" class="first" />
          <circle cx="8.500" cy="22" r="4.500" />
          <circle cx="23.500" cy="22" r="4.500" />
        </svg>
        {isTrace ? <strong>Trace of a simulation</strong> : <ThisNode view={view} />}
      </div>
      {!isTrace && (
        <nav aria-label="Views">
          {tabs.map((name) => (
            <a key={name} href={addressOf(name)} aria-current={name === view ? 'page' : undefined}>
              <Icon name={name} />
              {titles[name]}
            </a>
          ))}
        </nav>
      )}
      <div class="top-end">
        <Rights />
        {!isTrace && <FeedLight />}
        <ThemeButton />
      </div>
    </header>
  );
}

function ThisNode({ view }: { readonly view: ViewName }) {
  const known = status.value;
  const { value: standing, staleSince, refusal } = standingQuery.value;
  const isStale = (silentSince.value ?? staleSince ?? refusal ?? serverQuery.value.refusal) !== null;
  const { word, tone } = groveVerdict(known, standing, isStale);
  const name = ownName();
  useEffect(() => {
    const mark = { good: '✓ ', bad: '✗ ', warn: '! ', busy: '', quiet: '' }[tone];
    document.title = `${mark}${word} · ${name} · ${titles[view]} · Grove`;
  }, [word, tone, name, view]);
  return (
    <>
      <span class="who">
        <strong>
          <bdi>{name}</bdi>
        </strong>
        {known?.is_member === true && (
          <span class="number">
            {known.role === 'leader' ? 'leader' : 'member'} · version {known.current_seq}
          </span>
        )}
      </span>
      <span class={`chip ${tone}`}>{word}</span>
    </>
  );
}

/** Says why buttons are missing. */
function Rights() {
  const known = about.value;
  if (known?.read_only === true) return <span class="chip quiet">read only</span>;
  return known?.role === 'publish' ? <span class="chip quiet">role publish</span> : null;
}

const feedWords: { readonly [state in FeedState]: string } = {
  off: 'not connected',
  connecting: 'connecting',
  live: 'live',
  lost: 'connection lost',
  refused: 'connection lost',
  'session-over': 'session over',
  'too-many': 'too many pages',
};

function FeedLight() {
  const state = silentSince.value !== null && feedState.value !== 'too-many' ? 'lost' : feedState.value;
  return (
    <span class={`feed ${state}`} role="status">
      <span class="light" aria-hidden="true" />
      <span class="feed-word">
        {isDelayed.value && feedState.value === 'live' ? 'delayed' : feedWords[state]}
      </span>
    </span>
  );
}

const themeIcons = { system: 'system', light: 'sun', dark: 'moon' } as const;

function ThemeButton() {
  const name = theme.value;
  const label = name === 'system' ? 'as the system has it' : name;
  return (
    <button
      type="button"
      class="plain square"
      onClick={nextTheme}
      aria-label={`Colours: ${label}. Change`}
      title={`Colours: ${label}`}
    >
      <Icon name={themeIcons[name]} />
    </button>
  );
}
