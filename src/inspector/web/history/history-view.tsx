/** The versions of the grove, newest first. */
import { historyQuery } from '../data/node.ts';
import { authorOf, memberChangeWords } from '../grove/history-words.ts';
import { Loaded } from '../parts/loaded.tsx';
import { Ago } from '../parts/time.tsx';
import { InGrove, View } from '../parts/view.tsx';

export function HistoryView() {
  return (
    <InGrove title="History">
      {() => (
        <View title="History">
          <Loaded of={historyQuery} what="the history">
            {(entries) => (
              <ol class="history">
                {entries.map((entry) => (
                  <li key={entry.hash ?? entry.seq}>
                    <span class="tabular">version {entry.seq}</span>
                    <Ago time={entry.created_at} />
                    <span class="by">{authorOf(entry)}</span>
                    <span class="change">
                      {[
                        ...memberChangeWords(entry),
                        ...entry.changes.flatMap((change) => ('name' in change ? [change.name] : [])),
                      ].join(', ')}
                    </span>
                  </li>
                ))}
              </ol>
            )}
          </Loaded>
        </View>
      )}
    </InGrove>
  );
}
