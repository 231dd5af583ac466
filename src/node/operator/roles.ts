/** The roles of operators' keys. Each method's entry says which role it needs. */
import { type Refused, refuse } from '../protocol/index.ts';

/** The roles from lowest to highest. Each role includes the rights of the roles before it. */
export const roles = ['read', 'publish', 'admin'] as const;
/** `read`, `publish` or `admin`. */
export type OperatorRole = (typeof roles)[number];

// i[impl roles.refusal]
/**
 * Refuses a caller whose role is below `needed`, and returns null otherwise. The refusal's message begins
 * with `action`, as in "changing groups needs the role admin".
 */
export function refuseBelow(
  needed: OperatorRole,
  role: OperatorRole,
  action: string,
  advice = `an admin can change that with \`keys authorise KEY --role ${needed}\``,
): Refused | null {
  // Refuse only a role that is known to be lower than `needed`. A missing role passes on purpose: callers
  // that were written before roles existed give no role, and count as `admin`.
  if (!roles.slice(0, roles.indexOf(needed)).includes(role)) return null;
  const message = `${action} needs the role ${needed}, and this key has the role ${role}: ${advice}`;
  return refuse('unauthorized', message, { role, role_needed: needed });
}
