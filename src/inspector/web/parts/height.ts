/** For the boxes that are fixed to the foot of the window. */
import { useLayoutEffect, useRef } from 'preact/hooks';

/**
 * Tells the style sheets in `property` how much of the window an element covers, so that no control stays
 * under it.
 */
export function useHeight<Box extends HTMLElement>(property: string) {
  const element = useRef<Box>(null);
  useLayoutEffect(() => {
    const { style } = document.documentElement;
    const observer = new ResizeObserver(() =>
      style.setProperty(property, `${element.current?.offsetHeight ?? 0}px`),
    );
    if (element.current !== null) observer.observe(element.current);
    return () => {
      observer.disconnect();
      style.removeProperty(property);
    };
  }, []);
  return element;
}
