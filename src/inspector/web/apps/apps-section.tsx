/** The apps of this node, and the grove's params that they follow. */
import '../styles/apps.css';
import '../styles/changes.css';
import { can } from '../data/node.ts';
import { AppList } from './app-list.tsx';
import { Mappings } from './mappings.tsx';

export function AppsSection() {
  if (!can('/apps/list')) return null;
  return (
    <>
      <AppList />
      <Mappings />
    </>
  );
}
