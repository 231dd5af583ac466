/** The search field of a view. Its text is kept in the address, as `?find=`. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { foldForSearch } from '../../../support/text/index.ts';
import { findCharactersMax } from '../../contract.ts';
import { route, setOptions } from '../app/route.ts';
import { debounceMs } from '../parts/debounce.ts';
import { Icon } from '../parts/icon.tsx';

export function findText(): string {
  return (route.value.options.find ?? '').slice(0, findCharactersMax);
}

/**
 * Whether one of the texts contains the search text, whatever their case and accents. An empty search matches
 * every text.
 */
export function isFound(...texts: readonly (string | null)[]): boolean {
  const part = foldForSearch(findText().trim());
  return part === '' || texts.some((text) => text !== null && foldForSearch(text).includes(part));
}

/** `3 of 40` during a search, and otherwise the total. */
export function foundCount(found: number, all: number): string | number {
  return isFinding() ? `${found} of ${all}` : all;
}

export function isFinding(): boolean {
  return findText().trim() !== '';
}

export function Find({ placeholder }: { readonly placeholder: string }) {
  const field = useRef<HTMLInputElement>(null);
  const [typed, setTyped] = useState<string | null>(null);
  const timer = useRef<ReturnType<typeof setTimeout> | undefined>(undefined);
  // Before the search field is painted: whoever sees the field may press the key.
  useLayoutEffect(() => {
    const over = new AbortController();
    addEventListener('keydown', (event) => focusOn(event, field.current), { signal: over.signal });
    return () => {
      over.abort();
      clearTimeout(timer.current);
    };
  }, []);
  function type(text: string): void {
    setTyped(text);
    clearTimeout(timer.current);
    timer.current = setTimeout(() => {
      setOptions({ find: text, page: null });
      setTyped(null);
    }, debounceMs);
  }
  return (
    <search class="find">
      <Icon name="find" />
      <input
        ref={field}
        type="search"
        aria-label="Find"
        aria-keyshortcuts="/"
        placeholder={placeholder}
        maxLength={findCharactersMax}
        value={typed ?? findText()}
        onInput={(event) => type(event.currentTarget.value)}
      />
    </search>
  );
}

/** As in many programs, `/` begins a search, except where text is typed. */
function focusOn(event: KeyboardEvent, field: HTMLInputElement | null): void {
  const isTyping =
    event.target instanceof Element &&
    event.target.closest('input:not([type="checkbox"]), textarea, select, dialog') !== null;
  if (event.key !== '/' || event.ctrlKey || event.metaKey || event.altKey || isTyping) return;
  event.preventDefault();
  field?.focus();
}
