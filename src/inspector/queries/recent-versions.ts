/** The newest versions in one line each, without their values, and the version that Undo takes back. */
import type { HistoryEntry, NodeControl } from '../../operator/index.ts';
import type { GroveStanding, HistoryChange } from '../contract.ts';

const shownMax = 6;
/** Versions that are searched for a change of params. Invites and keys are published in between. */
const searchedMax = 20;
const namedMax = 3;

export type Recent = Pick<GroveStanding, 'recent' | 'change'>;

export async function recentVersions(control: NodeControl): Promise<Recent> {
  const history = await control.history({ limit: searchedMax });
  const entries = (history.ok ? history.value : []).filter(({ set_aside_by }) => set_aside_by === undefined);
  return {
    recent: entries.slice(0, shownMax).map((entry) => {
      const { seq, created_at, actor } = entry;
      return { seq, created_at, text: summaryOf(entry), author: actor?.user ?? actor?.display ?? null };
    }),
    change:
      entries.find(({ seq, changes }) => seq > 1 && changes.some((change) => 'name' in change))?.seq ?? null,
  };
}

function summaryOf({
  seq,
  changes,
  leader,
  standbys,
  next_leader,
  names_recovery_key,
  is_first_stored,
}: HistoryEntry): string {
  if (seq === 1) return 'The grove was founded';
  const named = (kind: HistoryChange['change']) => [
    ...new Set(changes.filter(({ change }) => change === kind).map(nameIn)),
  ];
  const keys = (kind: HistoryChange['change']) =>
    changes.flatMap((one) => (one.change === kind && 'fingerprint' in one ? [one.fingerprint] : []));
  const isRename = keys('member-added').some((fingerprint) => keys('member-removed').includes(fingerprint));
  const parts = [
    listed(named('param-set'), 'set'),
    listed(named('param-unset'), 'unset'),
    listed(named('member-added'), isRename ? 'is a new label' : 'invited'),
    isRename ? '' : listed(named('member-removed'), 'revoked'),
    leader === undefined ? '' : `${leader.label} leads`,
    next_leader === undefined ? '' : `Handed over to ${next_leader.label}`,
    standbys === undefined ? '' : `Standbys: ${standbys.map(({ label }) => label).join(', ') || 'none'}`,
    names_recovery_key === undefined ? '' : 'Recovery key created',
  ];
  return (
    parts.filter(Boolean).join('; ') ||
    (is_first_stored ? 'The first version on this node' : 'No value changed')
  );
}

function nameIn(change: HistoryChange): string {
  return 'name' in change ? change.name : 'label' in change ? change.label : '';
}

function listed(names: readonly string[], what: string): string {
  if (names.length === 0) return '';
  const more = names.length > namedMax ? ` and ${names.length - namedMax} more` : '';
  return `${names.slice(0, namedMax).join(', ')}${more} ${what}`;
}
