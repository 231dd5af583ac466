/** The roles of operators' keys, and the table of which method needs which role. */
import { type Refused, refuse } from './errors.ts';

/** Ascending: each role may do all that the roles before it may. */
export const roles = ['read', 'publish', 'admin'] as const;
export type Role = (typeof roles)[number];

// i[impl roles.table]
/** The least role for each method. A test fails for a method without a row; until it has one, it needs `admin`. */
export const methodRoles: { readonly [method: string]: Role } = {
  // Methods that change nothing, and show neither a secret nor a file of the node's machine.
  '/apps/list': 'read',
  '/apps/show': 'read',
  '/events/subscribe': 'read',
  '/grove/groups': 'read',
  '/grove/export': 'read',
  '/grove/history': 'read',
  '/grove/mappings': 'read',
  '/grove/members': 'read',
  '/grove/params': 'read',
  '/grove/payload': 'read',
  '/grove/peers': 'read',
  '/grove/rollout': 'read',
  '/grove/standby/list': 'read',
  '/grove/status': 'read',
  '/grove/token/list': 'read',
  '/grove/trial': 'read',
  '/grove/undone': 'read',
  '/grove/values': 'read',
  '/keys/list': 'read',
  '/server/audit': 'read',
  '/server/ping': 'read',
  '/server/status': 'read',

  // Params and trials. A method that can also change groups calls `refuseBelow` for that part.
  '/grove/apply-file': 'publish',
  '/grove/params/apply': 'publish',
  '/grove/params/set': 'publish',
  '/grove/params/unset': 'publish',
  '/grove/revert': 'publish',
  '/grove/trial/abort': 'publish',
  '/grove/trial/promote': 'publish',
  '/grove/trial/resume': 'publish',
  '/grove/withdraw': 'publish',

  // Members, groups and leaders.
  '/grove/accept-jump': 'admin',
  '/grove/found-again': 'admin',
  '/grove/groups/add': 'admin',
  '/grove/groups/remove': 'admin',
  '/grove/hand-over': 'admin',
  '/grove/init': 'admin',
  '/grove/invite': 'admin',
  '/grove/join': 'admin',
  '/grove/leave': 'admin',
  '/grove/peers/add': 'admin',
  '/grove/recovery-key/create': 'admin',
  '/grove/rename': 'admin',
  '/grove/revoke': 'admin',
  '/grove/standby/add': 'admin',
  '/grove/standby/none': 'admin',
  '/grove/standby/remove': 'admin',
  '/grove/take-over': 'admin',
  '/grove/token/create': 'admin',
  '/grove/token/withdraw': 'admin',
  '/grove/undone/dismiss': 'admin',

  // Apps run commands on the node's machine, and their files can hold secrets.
  '/apps/apply': 'admin',
  '/apps/cancel': 'admin',
  '/apps/create': 'admin',
  '/apps/create-from': 'admin',
  '/apps/diff': 'admin',
  '/apps/hold': 'admin',
  '/apps/install/invoke': 'admin',
  '/apps/overwritten': 'admin',
  '/apps/overwritten/text': 'admin',
  '/apps/params/set': 'admin',
  '/apps/params/unset': 'admin',
  '/apps/remove': 'admin',
  '/apps/resume': 'admin',
  '/apps/retry': 'admin',
  '/apps/run': 'admin',
  '/grove/map': 'admin',
  '/grove/unmap': 'admin',

  // The node itself. A debug report shows its configuration and the waiting requests of other operators.
  '/keys/authorise': 'admin',
  '/keys/confirm': 'admin',
  '/keys/revoke': 'admin',
  '/server/debug': 'admin',
  '/server/reload': 'admin',
};

// i[impl roles.preview]
/** A dry run of a settings file changes nothing, so that a job for pull requests needs no key that can publish. */
export function roleNeededFor(method: string, { dry_run }: { readonly dry_run?: unknown } = {}): Role {
  if (method === '/grove/params/apply' && dry_run === true) return 'read';
  return methodRoles[method] ?? 'admin';
}

// i[impl roles.refusal]
/** Null when the role suffices. `action` is the subject of the message: "changing groups". */
export function refuseBelow(needed: Role, role: Role, action: string): Refused | null {
  // A caller from before roles names none, and is `admin`.
  if (!roles.slice(0, roles.indexOf(needed)).includes(role)) return null;
  const advice = `an admin can change that with \`keys authorise KEY --role ${needed}\``;
  const message = `${action} needs the role ${needed}, and this key has the role ${role}: ${advice}`;
  return refuse('unauthorized', message, { role, role_needed: needed });
}
