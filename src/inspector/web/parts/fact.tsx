/** One entry of a description list. */
import type { ComponentProps } from 'preact';

export function Fact({ name, ...entry }: { readonly name: string } & ComponentProps<'dd'>) {
  return (
    <>
      <dt>{name}</dt>
      <dd {...entry} />
    </>
  );
}
