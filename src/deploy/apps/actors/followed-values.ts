/**
 * An app has its own copy of each value that it follows. The disk may change a digit of that copy, or lose
 * the key that a secret is sealed with. So the copy is compared with the verified payload before it is used,
 * and the payload is right.
 */

import type { Needs } from '../../actors/resources.ts';
import { boundValueProblem } from '../rules/index.ts';
import { readApp, sealValues, storedApp } from './app-values.ts';
import { groveValueOf } from './grove-value.ts';

// g[impl healing.followed-values]
export function repairFollowedValues(parts: Needs<'log', 'store' | 'signer' | 'secrets'>, app: string): void {
  const { apps } = parts.ports.store;
  // Only mappings that are up to date can be compared with the payload: the others rightly hold an older
  // value.
  const current = apps
    .mappingsOf(app)
    .filter(
      ({ appliedSeq, pendingSeq, misfit }) => appliedSeq !== null && pendingSeq === null && misfit === null,
    );
  if (current.length === 0) return;
  const row = storedApp(parts.ports, app);
  const { values, definition } = readApp(parts, row);
  for (const { appParam: name, groveParam } of current) {
    const [held, param] = [values[name], definition.params.find((one) => one.name === name)];
    // The cipher of a secret vouches for it.
    if (held === undefined || param === undefined || (param.secret && held.unreadable === undefined))
      continue;
    const published = apps.groveParam(groveParam);
    const verified = published && groveValueOf(parts, published);
    if (verified === null) continue;
    const isDelivered = held.generation <= row.appliedGeneration;
    const isSound = held.value === verified.value && (!isDelivered || held.appliedValue === verified.value);
    if (isSound || boundValueProblem(param, verified) !== null) continue;
    const sealed = sealValues(parts, definition, [{ name, value: verified.value }]);
    if (!sealed.ok) continue;
    for (const { value } of sealed.value) apps.rewriteValue(app, { name, value }, isDelivered);
    parts.log.warn('a followed value was damaged, and is taken from the signed version again', {
      app,
      param: name,
    });
  }
}
