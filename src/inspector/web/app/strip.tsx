/**
 * The strip at the foot of every view of the leader: how the newest version lands, what holds it up, and
 * Undo.
 */

import { signal } from '@preact/signals';
import type { NextSteps } from '../../../node/protocol/index.ts';
import type { GroveStanding, SharedTrouble } from '../../contract.ts';
import { can, canUndo, standingQuery } from '../data/node.ts';
import { leaderVerdict } from '../data/verdict.ts';
import { revertTarget, revertTitle, type UndoTarget } from '../grove/dialog-state.ts';
import { CategoryBar, Counts } from '../parts/counts.tsx';
import { useHeight } from '../parts/height.ts';
import { Icon } from '../parts/icon.tsx';
import { Opens } from '../parts/opens.tsx';
import { now } from '../parts/time.tsx';
import { addressOf, route } from './route.ts';

/** A version that gives no trouble is shown for this long. */
const recentMs = 15 * 60_000;

/** What the strip said when it was dismissed. A new version or a new trouble brings it back. */
const dismissed = signal('');

export function Strip() {
  const { value: standing, staleSince } = standingQuery.value;
  if (standing === null || !standing.is_complete || standing.seq === 1) return null;
  const { seq, published_at, troubles, trial } = standing;
  const isTrying = trial !== null && trial.state !== 'promoted' && trial.state !== 'aborted';
  const isRecent = now.value - Date.parse(published_at ?? '') < recentMs;
  const news = [
    seq,
    trial?.state,
    ...troubles.map(({ stand: category, app }) => `${category} ${app}`),
  ].join();
  if ((!isRecent && !isTrying && troubles.length === 0) || dismissed.value === news) return null;
  // The overview shows the failures, with the same counts and the same Undo.
  if (standing.brief !== undefined && route.value.view === 'overview') return null;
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
  const { seq, counts, troubles, trial } = standing;
  const [trouble] = troubles;
  const failures = standing.brief?.failures ?? [];
  // A lost member is worse than any failure of an app.
  const failure = trouble?.stand === 'lost' ? undefined : failures[0];
  const wayBack = (failure ?? trouble)?.way_back;
  const undone = failure ? (failure.cause_seq ?? null) : undoOffered(standing);
  return (
    <section
      ref={useHeight('--strip-height')}
      class={`strip ${isStale ? 'stale' : leaderVerdict(standing).tone}`}
      aria-label="The newest version"
    >
      <CategoryBar counts={counts} />
      <div class="strip-words" role="status">
        <p class="strip-counts">
          <strong>Version {seq}:</strong> <Counts counts={counts} />
        </p>
        {trial !== null && !(failure && trial.state === 'aborted') && (
          <p class="strip-reason">{trial.text}</p>
        )}
        {failure !== undefined && (
          <p class="strip-reason">
            <a href={addressOf('overview')}>{failure.text}</a>
            {failures.length > 1 && <span class="faint"> (and {failures.length - 1} more)</span>}
          </p>
        )}
        {failure === undefined && trouble !== undefined && (
          <p class="strip-reason">
            <Trouble trouble={trouble} others={troubles.length - 1} />
          </p>
        )}
        {trial === null && trouble === undefined && (
          <p class="strip-reason single">{standing.recent[0]?.text}</p>
        )}
      </div>
      <div class="strip-actions">
        {trial !== null && trial.state !== 'promoted' && route.value.view !== 'params' && (
          <a class="button" href={addressOf('params')}>
            Open the trial
          </a>
        )}
        {wayBack && <Revert steps={wayBack} />}
        {!wayBack && undone !== null && (
          <Undo target={{ seq: undone }} text={undone === seq ? 'Undo' : `Undo version ${undone}`} />
        )}
        <button type="button" class="plain square" aria-label="Hide this version" onClick={dismiss}>
          <Icon name="close" />
        </button>
      </div>
    </section>
  );
}

/**
 * Beside a failure or a loss, only its likely cause is offered: any other version would look like the remedy.
 */
function undoOffered({ seq, change, troubles: [trouble] }: GroveStanding): number | null {
  if (trouble !== undefined && trouble.stand !== 'probation') return trouble.cause_seq ?? null;
  return change === seq || trouble !== undefined ? change : null;
}

function Trouble({ trouble, others }: { readonly trouble: SharedTrouble; readonly others: number }) {
  const { stand: category, app, text, text_form, label, count } = trouble;
  return (
    <>
      <a href={addressOf('members', { options: { state: category } })}>
        <bdi>{label}</bdi>
        {count > 1 && ` and ${count - 1} more`}
      </a>
      : {app !== null && text_form !== 'app' && `${app} `}
      {text}
      {others > 0 && (
        <span class="faint"> (and {others === 1 ? '1 other reason' : `${others} other reasons`})</span>
      )}
    </>
  );
}

export function Undo({ target, text = 'Undo' }: { readonly target: UndoTarget; readonly text?: string }) {
  if (!canUndo(target.seq)) return null;
  return (
    <Opens dialog={{ kind: 'undo', target }}>
      <Icon name="undo" /> {text}
    </Opens>
  );
}

// g[impl report.way-back]
/**
 * Takes the place of Undo where the leader advises a revert. The strip has no button for other advised
 * commands.
 */
export function Revert({ steps }: { readonly steps: NextSteps }) {
  const action = steps.actions?.find(({ command }) => command === 'grove revert');
  if (action === undefined || !can('/grove/revert')) return null;
  const target = revertTarget(action.args);
  return (
    <Opens dialog={{ kind: 'revert', ...target }}>
      <Icon name="undo" /> {revertTitle(target)}
    </Opens>
  );
}
