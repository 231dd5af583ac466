/** A view or a dialog whose code is loaded when it is first shown. */
import type { ComponentType } from 'preact';
import { useEffect, useState } from 'preact/hooks';

/** What was loaded once is shown at once the next time. */
const loaded = new WeakMap<object, ComponentType>();

export function Lazy({ load }: { readonly load: () => Promise<ComponentType> }) {
  const [Loaded, setLoaded] = useState(() => loaded.get(load) ?? null);
  const [failed, setFailed] = useState(false);
  useEffect(() => {
    load().then(
      (component) => {
        loaded.set(load, component);
        setLoaded(() => component);
      },
      () => setFailed(true),
    );
  }, [load]);
  if (failed)
    return (
      <p class="empty lazy" role="alert">
        This part of the page did not load. Is the node still running? Reload the page.
      </p>
    );
  return Loaded === null ? <p class="empty lazy">Loading…</p> : <Loaded />;
}
