/** How many members are in each state: in words that lead to those members, and as a bar. */
import { Fragment } from 'preact';
import type { StandCounts } from '../../contract.ts';
import { addressOf } from '../app/route.ts';
import { countsInOrder, countWords, standTones } from '../data/verdict.ts';

export function Counts({ counts }: { readonly counts: StandCounts }) {
  return (
    <>
      {countsInOrder(counts).map(([stand, count], place) => (
        <Fragment key={stand}>
          {place > 0 && ', '}
          <a
            class={`count-link ${standTones[stand]}`}
            href={addressOf('members', { options: { state: stand } })}
          >
            {countWords(stand, count)}
          </a>
        </Fragment>
      ))}
    </>
  );
}

/** One member of thousands still gets this part of the bar. */
const shareMin = 0.015;

/** Decoration: the same counts stand beside it in words. */
export function StandBar({ counts }: { readonly counts: StandCounts }) {
  const ordered = countsInOrder(counts);
  const all = ordered.reduce((sum, [, count]) => sum + count, 0);
  const widths = ordered.map(([, count]) => Math.max(count / all, shareMin));
  const startOf = (place: number) => widths.slice(0, place).reduce((sum, width) => sum + width, 0);
  return (
    <svg
      class="stand-bar"
      viewBox={`0 0 ${startOf(widths.length) || 1} 1`}
      preserveAspectRatio="none"
      aria-hidden="true"
    >
      {ordered.map(([stand], place) => (
        <path
          key={stand}
          class={standTones[stand]}
          d={`M${startOf(place)} 0h${widths[place]}v1H${startOf(place)}z`}
        />
      ))}
    </svg>
  );
}
