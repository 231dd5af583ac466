/** The apps of this node, and the params that they follow. */
import { appsQuery } from '../data/node.ts';
import { Apps } from '../grove/apps.tsx';
import { Mappings } from '../grove/mappings.tsx';
import { Loaded } from '../parts/loaded.tsx';

export function AppsSection() {
  return (
    <Loaded of={appsQuery} what="the apps">
      {() => (
        <>
          <Apps />
          <Mappings />
        </>
      )}
    </Loaded>
  );
}
