/** A part of a view with a heading, an optional count and its actions. */
import type { ViewProps } from './view.tsx';

export function Section({ title, id, count, actions, children }: ViewProps & { readonly id: string }) {
  return (
    <section class="section" aria-labelledby={`${id}-title`} id={id}>
      <header class="section-head">
        <h2 id={`${id}-title`} tabIndex={-1}>
          {title}
          {count !== undefined && <span class="count">{count}</span>}
        </h2>
        {actions !== undefined && <div class="section-actions">{actions}</div>}
      </header>
      {children}
    </section>
  );
}
