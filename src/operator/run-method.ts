/** Finds the handler of a request, and checks the role that the contract demands. */

import { inviteMethods } from '../daemon/methods/invite.ts';
import { withStanding } from '../daemon/methods/lists.ts';
import { fleetMethods } from '../deploy/apps/methods/fleet.ts';
import { appsMethods } from '../deploy/apps/methods/index.ts';
import { sourcesMethods } from '../deploy/files/methods/index.ts';
import { settingsFileMethods } from '../deploy/rollouts/methods/publish/index.ts';
import { printable } from '../protocol/index.ts';
import type { Json } from '../protocol/types.ts';
import { type MethodName, roleNeededFor } from './contract/methods.ts';
import { isChange, refuseInDowngradeWindow } from './downgrade-window.ts';
import { refuse } from './errors.ts';
import { eventsMethods } from './handlers/events.ts';
import { settingsMethods } from './handlers/settings.ts';
import type { Method, MethodCall, MethodOutcome } from './method.ts';
import { groveMethods } from './methods/grove.ts';
import { keysMethods } from './methods/keys.ts';
import { revokeMethod } from './methods/revoke.ts';
import { serverMethods } from './methods/server.ts';
import { successionMethods } from './methods/succession.ts';
import { tokenMethods } from './methods/tokens.ts';
import { withPages } from './pages.ts';
import { refuseBelow } from './roles.ts';

/** A method of the contract that has no handler does not compile here. */
const handlers: { readonly [Name in MethodName]: Method } = byName([
  ...serverMethods,
  ...eventsMethods,
  ...keysMethods,
  ...groveMethods,
  ...fleetMethods,
  ...inviteMethods,
  ...settingsMethods,
  ...settingsFileMethods,
  ...sourcesMethods,
  revokeMethod,
  ...successionMethods,
  ...tokenMethods,
  ...appsMethods,
]);

const methods: ReadonlyMap<string, Method> = new Map(
  Object.entries(handlers).map(([name, method]) => [name, withStanding(withPages(method))]),
);

export const methodNames: readonly string[] = [...methods.keys()];

/** Answers one call. A handler that throws is a fault of the node: the caller turns it into `internal`. */
export async function runMethod(
  name: string,
  call: MethodCall,
  params: { readonly [key: string]: Json },
): Promise<MethodOutcome> {
  const method = methods.get(name);
  // i[impl request.unknown-method]
  if (method === undefined)
    return refuse('unknown_method', `this node has no method ${printable(name, 128)}`);
  return (
    refuseBelow(roleNeededFor(name, params), call.role, name) ??
    (isChange(name, params) ? refuseInDowngradeWindow(call.control.wayBack()) : null) ??
    (await method.run(call, params))
  );
}

function byName<Listed extends Method>(listed: readonly Listed[]): Record<Listed['name'], Method> {
  return Object.fromEntries(listed.map((method) => [method.name, method])) as Record<Listed['name'], Listed>;
}
