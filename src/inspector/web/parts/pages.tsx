/** Turns the pages of a long list. */

interface PagesProps {
  /** The plural noun for the list's items. */
  readonly of: string;
  readonly offset: number;
  readonly count: number;
  readonly turnTo: (offset: number) => void;
}

export const rowsPerPage = 25;

export function Pages({ of, offset, count, turnTo }: PagesProps) {
  if (count <= rowsPerPage && offset === 0) return null;
  // Not `disabled`, which would take the keyboard's focus away on the last page.
  const turn = (to: number, isThere: boolean, text: string) => (
    <button type="button" aria-disabled={!isThere} onClick={() => isThere && turnTo(to)}>
      {text}
    </button>
  );
  return (
    <nav class="pages" aria-label={`Pages of ${of}`}>
      <span class="faint tabular" role="status">
        {offset + 1}–{Math.min(offset + rowsPerPage, count)} of {count.toLocaleString('en')}
      </span>
      {turn(offset - rowsPerPage, offset > 0, 'Previous')}
      {turn(offset + rowsPerPage, offset + rowsPerPage < count, 'Next')}
    </nav>
  );
}
