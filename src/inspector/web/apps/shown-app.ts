/** Reads an app's definition and state for a component. */
import { knownStateFields } from '../../../apps/rules/index.ts';
import type { ShownApp } from '../data/node.ts';
import { query } from '../data/query.ts';

/** Null until the node has answered. `seedling-ctl page` also serves a node of version 0.3.0, which refuses `fields`. */
export function shownApp(app: string): ShownApp | null {
  const { value, refusal } = query('/apps/show', { app, fields: [...knownStateFields] }).value;
  return refusal?.details?.is_unknown === true ? query('/apps/show', { app }).value.value : value;
}
