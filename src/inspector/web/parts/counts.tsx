/** How many members are in each state: in words that lead to those members, and as a bar. */
import { Fragment } from 'preact';
import type { CategoryCounts } from '../../contract.ts';
import { addressOf } from '../app/route.ts';
import { categoryTones, countsInOrder, countWords } from '../data/verdict.ts';

export function Counts({ counts }: { readonly counts: CategoryCounts }) {
  return countsInOrder(counts).map(([category, count], place) => (
    <Fragment key={category}>
      {place > 0 && ', '}
      <a
        class={`count-link ${categoryTones[category]}`}
        href={addressOf('members', { options: { state: category } })}
      >
        {countWords(category, count)}
      </a>
    </Fragment>
  ));
}

/** One member of thousands still gets this part of the bar. */
const shareMin = 0.015;

/** Decoration: the same counts stand beside it in words. */
export function CategoryBar({ counts }: { readonly counts: CategoryCounts }) {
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
      {ordered.map(([category], place) => (
        <path
          key={category}
          class={categoryTones[category]}
          d={`M${startOf(place)} 0h${widths[place]}v1H${startOf(place)}z`}
        />
      ))}
    </svg>
  );
}
