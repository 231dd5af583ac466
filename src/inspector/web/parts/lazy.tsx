/** A view or a dialog whose code is loaded when it is first shown. */
import type { ComponentType } from 'preact';
import { useEffect, useState } from 'preact/hooks';

interface LazyProps<Props> {
  readonly load: () => Promise<ComponentType<Props>>;
  readonly props?: Props;
}

export function Lazy<Props extends object>({ load, props }: LazyProps<Props>) {
  const [Loaded, setLoaded] = useState<ComponentType<Props> | null>(null);
  const [failed, setFailed] = useState(false);
  useEffect(() => {
    load().then(
      (component) => setLoaded(() => component),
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
