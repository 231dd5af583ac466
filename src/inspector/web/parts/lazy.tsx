/** A view or a dialog whose code is loaded when it is first shown. */
import type { ComponentType } from 'preact';
import { useEffect, useState } from 'preact/hooks';

interface LazyProps<Props> {
  readonly load: () => Promise<ComponentType<Props>>;
  readonly props?: Props;
}

/** What was loaded once is shown at once the next time. */
const loaded = new WeakMap<object, unknown>();

export function Lazy<Props extends object>({ load, props }: LazyProps<Props>) {
  const [Loaded, setLoaded] = useState<ComponentType<Props> | null>(
    () => (loaded.get(load) as ComponentType<Props> | undefined) ?? null,
  );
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
  return Loaded === null ? <p class="empty lazy">Loading…</p> : <Loaded {...(props as Props)} />;
}
