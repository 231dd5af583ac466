/** The strip at the foot of every view of the leader: how the newest version lands, what holds it up, and Undo. */
import { signal } from '@preact/signals';
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { GroveStanding, SharedTrouble } from '../../contract.ts';
import { can, standingQuery } from '../data/node.ts';
import { standTones, worstStand } from '../data/verdict.ts';
import { openDialog } from '../grove/dialog-state.ts';
import { Counts, StandBar } from '../parts/counts.tsx';
import { Icon } from '../parts/icon.tsx';
import { now } from '../parts/time.tsx';
import { addressOf } from './route.ts';

/** A version that gives no trouble is shown for this long. */
const recentMs = 15 * 60_000;

/** What the strip said when it was dismissed. A new version or a new trouble brings it back. */
const dismissed = signal('');

// w[impl view.strip]
export function Strip() {
  const { value: standing, staleSince } = standingQuery.value;
  if (standing === null || !standing.is_complete || standing.seq === 1) return null;
  const { seq, published_at, troubles } = standing;
  const isRecent = now.value - Date.parse(published_at ?? '') < recentMs;
  const news = [seq, ...troubles.map(({ stand, app }) => `${stand} ${app}`)].join();
  if ((!isRecent && troubles.length === 0) || dismissed.value === news) return null;
  const dismiss = () => {
    dismissed.value = news;
    document.getElementById('main')?.focus({ preventScroll: true });
  };
  return <Landing standing={standing} isStale={staleSince !== null} dismiss={dismiss} />;
}

interface LandingProps {
  readonly standing: GroveStanding;
  readonly isStale: boolean;
  readonly dismiss: () => void;
}

function Landing({ standing, isStale, dismiss }: LandingProps) {
  const { seq, counts, troubles, change } = standing;
  const [trouble] = troubles;
  return (
    <section
      ref={useHeight()}
      class={`strip ${isStale ? 'stale' : standTones[worstStand(counts)]}`}
      aria-label="The newest version"
    >
      <StandBar counts={counts} />
      <div class="strip-words" role="status">
        <p class="strip-counts">
          <strong>Version {seq}:</strong> <Counts counts={counts} />
        </p>
        <p class="strip-reason">
          {trouble !== undefined ? (
            <Trouble trouble={trouble} others={troubles.length - 1} />
          ) : (
            standing.recent[0]?.text
          )}
        </p>
      </div>
      <div class="strip-actions">
        {change !== null && (change === seq || trouble !== undefined) && <Undo standing={standing} />}
        <button type="button" class="plain square" aria-label="Hide this version" onClick={dismiss}>
          <Icon name="close" />
        </button>
      </div>
    </section>
  );
}

function Trouble({ trouble, others }: { readonly trouble: SharedTrouble; readonly others: number }) {
  const { stand, app, text, label, count } = trouble;
  return (
    <>
      <a href={addressOf('members', { options: { state: stand } })}>
        <bdi>{label}</bdi>
        {count > 1 && ` and ${count - 1} more`}
      </a>
      : {app !== null && !text.startsWith(`${app} `) && `${app} `}
      {text}
      {others > 0 && (
        <span class="faint"> (and {others === 1 ? '1 other reason' : `${others} other reasons`})</span>
      )}
    </>
  );
}

/** Reverts to the version before the newest change of params. */
export function Undo({ standing: { seq, change } }: { readonly standing: GroveStanding }) {
  if (change === null || !can('/grove/revert')) return null;
  return (
    <button type="button" onClick={() => (openDialog.value = { kind: 'undo', seq: change - 1 })}>
      <Icon name="undo" /> {change === seq ? 'Undo' : `Undo version ${change}`}
    </button>
  );
}

/** Tells the style sheets how much of the window the strip covers, so that no focused control lies under it. */
function useHeight() {
  const element = useRef<HTMLElement>(null);
  useLayoutEffect(() => {
    const { style } = document.documentElement;
    const observer = new ResizeObserver(() =>
      style.setProperty('--strip-height', `${element.current?.offsetHeight ?? 0}px`),
    );
    if (element.current !== null) observer.observe(element.current);
    return () => {
      observer.disconnect();
      style.removeProperty('--strip-height');
    };
  }, []);
  return element;
}
