/** What the grove's assignment means for a signed app. */

import { paramOfApp, type Refusal } from '../../../node/protocol/index.ts';
import type { AppRow, AppStore, Assignment, OfferAnswer } from '../../ports.ts';
import { definitionParam } from '../rules/index.ts';

/** Null for a local app, which no assignment changes, and outside a grove. */
export function assignmentOf(apps: AppStore, { definition }: AppRow): Assignment | null {
  return definition.signed === undefined ? null : apps.assignments.of(definition.name);
}

// g[impl signed.local-tried]
/**
 * Whether an equal local app may now become the signed app, because its trial has ended. `tried`: the apps of
 * this member's trial.
 */
export function isMoveDue({ app, is }: Assignment, tried: readonly string[] = []): boolean {
  return is === 'equal' && !tried.includes(app);
}

// g[impl signed.tried]
/**
 * `[definitionParam]` when the app's definition after this decision is one of a trial. After a refusal the
 * running definition keeps its mark.
 */
export function triedDefinition(
  assignment: Assignment | null,
  row: AppRow,
  tried: ReadonlySet<string> | undefined,
): readonly string[] {
  if (assignment === null) return [];
  const isTried =
    assignment.is === 'refused'
      ? row.triedParams.includes(definitionParam)
      : tried?.has(paramOfApp(assignment.app));
  return isTried ? [definitionParam] : [];
}

// g[impl signed.on-site]
/** Refuses to remove an assigned app, or to change what it follows. */
export function assignedRefusal(apps: AppStore, app: string): Refusal | null {
  const row = apps.app(app);
  const assignment = row && assignmentOf(apps, row);
  if (assignment === null || assignment.is === 'withdrawn') return null;
  const param = paramOfApp(app);
  const message = `${app} is assigned by the grove: change ${param} on the leader, or run \`apps hold ${app}\` here`;
  return { code: 'requirements_invalid', message, details: { app, grove_param: param } };
}

export function cannotBeTaken({ message }: Refusal): OfferAnswer {
  return { ok: false, reason: { code: 'app-refused', message: `cannot be taken: ${message}` } };
}
