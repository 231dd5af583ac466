/**
 * Gathers the secrets of all of this member's apps, so that they can be hidden in output that leaves the
 * member.
 */
import type { GroveLog } from '../../../../actors/grove-ports.ts';
import { isParamKind, isSecretKind } from '../../../node/protocol/index.ts';
import type { DeployPorts } from '../../actors/deploy-ports.ts';
import type { AppDefinition } from '../rules/index.ts';
import { isSecretParam, knownSecrets, openSecrets, readApp } from './app-values.ts';
import { groveValueOf } from './grove-value.ts';

export type DiagnoseNeeds = {
  readonly log: GroveLog;
  readonly ports: Pick<DeployPorts, 'store' | 'secrets' | 'changes' | 'clock' | 'signer' | 'host'>;
};

// g[impl diagnose.hidden]
/**
 * The secrets that a diagnosis hides: those that this member's apps follow, await or once had. The grove's
 * other secrets stay out, because the marks in the output would let a key that only publishes test guesses at
 * them.
 */
export function memberSecrets(needs: DiagnoseNeeds): readonly string[] {
  const { apps } = needs.ports.store;
  const ofApps = apps.apps().flatMap((row) => {
    const held = readApp(needs, row);
    const follows = held.mappings.map(({ appParam, groveParam }) => [appParam, groveParam] as const);
    return [...knownSecrets(needs, held), ...publishedSecrets(needs, row.definition, follows)];
  });
  const ofWaitingDefinitions = apps.assignments
    .all()
    .flatMap((one) =>
      one.is === 'accepted'
        ? publishedSecrets(needs, one.definition, Object.entries(one.definition.follow ?? {}))
        : [],
    );
  return [...new Set([...ofApps, ...ofWaitingDefinitions, ...openSecrets(needs, apps.formerSecrets())])];
}

/** The grove's newest values, which an app that is held or waits for its window has not taken. */
function publishedSecrets(
  needs: DiagnoseNeeds,
  definition: AppDefinition,
  follows: readonly (readonly [appParam: string, groveParam: string])[],
): readonly string[] {
  return follows.flatMap(([appParam, groveParam]) => {
    const row = needs.ports.store.apps.groveParam(groveParam);
    if (row === null) return [];
    const isHidden = isSecretParam(definition, appParam) || (isParamKind(row.kind) && isSecretKind(row.kind));
    return isHidden ? [groveValueOf(needs, row).value] : [];
  });
}
