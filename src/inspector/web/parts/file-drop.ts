/**
 * Files that are dropped on the page while a dialog asks for one. A browser would leave the page and show the
 * file instead.
 */
import { useLayoutEffect } from 'preact/hooks';

/** `take` gets each file that is dropped anywhere, until the component is gone. */
export function useFileDrop(take: (file: File) => void): void {
  // Before the dialog is painted: the browser itself would open a file that is dropped earlier.
  useLayoutEffect(() => {
    const hold = (event: DragEvent): void => {
      if (event.dataTransfer?.types.includes('Files') === true) event.preventDefault();
    };
    const drop = (event: DragEvent): void => {
      hold(event);
      const file = event.dataTransfer?.files[0];
      if (file !== undefined) take(file);
    };
    const over = new AbortController();
    document.addEventListener('dragover', hold, { signal: over.signal });
    document.addEventListener('drop', drop, { signal: over.signal });
    return () => over.abort();
  }, []);
}
