/**
 * Keeps an opened trace across a reload of its tab. A page cannot read a file again, and most traces are too
 * large for the tab's own storage, so the text goes into IndexedDB. That outlasts the tab, and therefore
 * holds only the trace that was opened last.
 */
import { randomHex } from '../data/changes.ts';

const tabKey = 'grove-trace-file';
const storeName = 'traces';

/** Never rejects: if the browser has no room, `keptTrace` finds no text, and the page says so then. */
export async function keepTrace(file: string, text: string): Promise<void> {
  const id = randomHex(8);
  sessionStorage.setItem(tabKey, `${id} ${file}`);
  await inStore((store) => {
    store.clear();
    return store.put(text, id);
  });
}

export function forgetTrace(): void {
  sessionStorage.removeItem(tabKey);
}

/** Null if this tab had no file open. `text` is null if the browser has not kept it. */
export async function keptTrace(): Promise<{ readonly file: string; readonly text: string | null } | null> {
  const [id, ...name] = sessionStorage.getItem(tabKey)?.split(' ') ?? [];
  if (id === undefined) return null;
  const text = await inStore((store) => store.get(id));
  return { file: name.join(' '), text: typeof text === 'string' ? text : null };
}

/** The result of the request, once it is committed; null if the browser refuses the storage. */
function inStore(ask: (store: IDBObjectStore) => IDBRequest): Promise<unknown> {
  return new Promise((resolve) => {
    const opening = indexedDB.open('grove');
    opening.onupgradeneeded = () => opening.result.createObjectStore(storeName);
    opening.onerror = () => resolve(null);
    opening.onsuccess = () => {
      const transaction = opening.result.transaction(storeName, 'readwrite');
      const request = ask(transaction.objectStore(storeName));
      transaction.oncomplete = () => resolve(request.result);
      transaction.onabort = () => resolve(null);
      opening.result.close();
    };
  });
}
