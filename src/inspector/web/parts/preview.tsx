/**
 * What a form would do. It takes the focus when it appears, so that it is in sight and is read out before the
 * form is sent.
 */
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';

export function PreviewBox({ children }: { readonly children: ComponentChildren }) {
  const box = useRef<HTMLElement>(null);
  useLayoutEffect(() => box.current?.focus(), []);
  return (
    <section ref={box} class="preview" aria-label="What would change" tabIndex={-1}>
      {children}
    </section>
  );
}
