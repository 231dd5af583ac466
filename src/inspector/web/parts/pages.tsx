/** Turns the pages of a long list. */

interface PagesProps {
  /** The plural noun for the list's items. */
  readonly of: string;
  readonly offset: number;
  readonly size: number;
  readonly count: number;
  readonly turnTo: (offset: number) => void;
}

export function Pages({ of, offset, size, count, turnTo }: PagesProps) {
  if (count <= size && offset === 0) return null;
  // Not `disabled`, which would take the keyboard's focus away on the last page.
  const turn = (to: number, isThere: boolean, text: string) => (
    <button type="button" aria-disabled={!isThere} onClick={() => isThere && turnTo(to)}>
      {text}
    </button>
  );
  return (
    <nav class="pages" aria-label={`Pages of ${of}`}>
      <span class="faint tabular" role="status">
        {offset + 1}–{Math.min(offset + size, count)} of {count.toLocaleString('en')}
      </span>
      {turn(offset - size, offset > 0, 'Previous')}
      {turn(offset + size, offset + size < count, 'Next')}
    </nav>
  );
}
