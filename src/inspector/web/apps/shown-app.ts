/** Reads an app's definition and state for a component. */
import { knownStateFields } from '../../../deploy/apps/rules/index.ts';
import type { ShownApp } from '../data/node.ts';
import { query } from '../data/query.ts';

/** Null until the node has answered. */
export function shownApp(app: string): ShownApp | null {
  return query('/apps/show', { app, fields: [...knownStateFields] }).value.value;
}
