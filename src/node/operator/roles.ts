/** The roles of operators' keys. The contract says which method needs which role. */
import { type Refused, refuse } from '../protocol/index.ts';

/** Ascending: each role may do all that the roles before it may. */
export const roles = ['read', 'publish', 'admin'] as const;
/** `read`, `publish` or `admin`. */
export type OperatorRole = (typeof roles)[number];

// i[impl roles.refusal]
/** Null when the role suffices. `action` is the subject of the message: "changing groups". */
export function refuseBelow(
  needed: OperatorRole,
  role: OperatorRole,
  action: string,
  advice = `an admin can change that with \`keys authorise KEY --role ${needed}\``,
): Refused | null {
  // A caller from before roles names none, and is `admin`.
  if (!roles.slice(0, roles.indexOf(needed)).includes(role)) return null;
  const message = `${action} needs the role ${needed}, and this key has the role ${role}: ${advice}`;
  return refuse('unauthorized', message, { role, role_needed: needed });
}
