/** The view of all versions that this node keeps. A search covers all of them, shown or not. */
import { useState } from 'preact/hooks';
import { historyVersionsMax } from '../../../node/protocol/index.ts';
import type { History } from '../data/node.ts';
import { query } from '../data/query.ts';
import { Find, isFinding, isFound } from '../grove/find.tsx';
import { authorOf } from '../grove/history-words.ts';
import { Loaded, useLast } from '../parts/loaded.tsx';
import { InGrove, View } from '../parts/view.tsx';
import { HistoryTimeline } from './timeline.tsx';

const versionsAtFirst = 25;
const versionsMore = 100;

export function HistoryView() {
  return <InGrove title="History">{() => <Versions />}</InGrove>;
}

function Versions() {
  const [wanted, setWanted] = useState(versionsAtFirst);
  const limit = isFinding() ? historyVersionsMax : wanted;
  const reading = query('/grove/history', { limit });
  const isLoading = reading.value.value === null;
  return (
    <View title="History">
      <Find placeholder="Find a param, member or message" />
      <Loaded of={useLast(reading)} what="the history">
        {(entries) => {
          const found = entries.filter(isMatch);
          const stored = entries.filter(({ hash }) => hash === undefined);
          const oldest = stored.at(-1)?.seq ?? 1;
          const hasOlder = isLoading || (stored.length >= limit && limit < historyVersionsMax && oldest > 1);
          return (
            <>
              {found.length === 0 && !isLoading && <p class="empty">No version matches.</p>}
              <HistoryTimeline entries={found} foldsTrials={!isFinding()} />
              {hasOlder ? (
                <button
                  type="button"
                  class="show-more"
                  onClick={() => setWanted(Math.min(historyVersionsMax, wanted + versionsMore))}
                >
                  {isLoading ? 'Loading older versions…' : 'Show older versions'}
                </button>
              ) : (
                oldest > 1 && <p class="note">This node keeps the versions from {oldest} on.</p>
              )}
            </>
          );
        }}
      </Loaded>
    </View>
  );
}

function isMatch(entry: History): boolean {
  const isChanged = entry.changes.some((change) =>
    isFound(
      ...('name' in change
        ? [change.name, change.old_value, change.new_value, change.member?.label ?? null]
        : []),
      'label' in change ? change.label : null,
      'group' in change ? (change.group ?? null) : null,
      'trial' in change ? 'trial' : null,
    ),
  );
  return isChanged || isFound(`version ${entry.seq}`, authorOf(entry), entry.message ?? null);
}
