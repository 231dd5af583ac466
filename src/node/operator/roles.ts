/** The roles of operators' keys. Each method's entry says which role it needs. */
import { type Refused, refuse } from '../protocol/index.ts';

/** The roles from lowest to highest. Each may do everything that the roles before it may. */
export const roles = ['read', 'publish', 'admin'] as const;
/** `read`, `publish` or `admin`. */
export type OperatorRole = (typeof roles)[number];

// i[impl roles.refusal]
/**
 * Refuses a caller whose role is below `needed`, and returns null otherwise. `action` is the subject of the
 * message, such as "changing groups".
 */
export function refuseBelow(
  needed: OperatorRole,
  role: OperatorRole,
  action: string,
  advice = `an admin can change that with \`keys authorise KEY --role ${needed}\``,
): Refused | null {
  // Refuse only the roles that are known to be lower. A caller that was written before roles existed passes
  // no role, and counts as `admin`.
  if (!roles.slice(0, roles.indexOf(needed)).includes(role)) return null;
  const message = `${action} needs the role ${needed}, and this key has the role ${role}: ${advice}`;
  return refuse('unauthorized', message, { role, role_needed: needed });
}
