/** Waits for a pause in typing, so that a search is not one request a key. */
import { useEffect, useState } from 'preact/hooks';

export const debounceMs = 150;

export function useDebounced(typed: string): string {
  const [settled, settle] = useState(typed);
  useEffect(() => {
    const timer = setTimeout(() => settle(typed), debounceMs);
    return () => clearTimeout(timer);
  }, [typed]);
  return settled;
}
