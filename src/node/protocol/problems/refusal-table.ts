/**
 * The refusals that several parts of a node share. Code that refuses a request passes only the facts to
 * `refusalOf`.
 */
import { printable } from '../encoding/printable.ts';
import type { Refusal } from '../types.ts';
import type { Refused } from './refusals.ts';

const refusalTable = {
  'no-grove': () => ({
    code: 'not_found',
    message: 'this node is in no grove: run `init` or `join` first',
  }),
  /** The operator interface later adds the leader's label to this message. See `namingTheLeader`. */
  'not-leader': (leader_fp: string) => ({
    code: 'requirements_invalid',
    message: 'not the leader: only the leader can change the grove',
    details: { leader_fp },
  }),
  'came-first': ({ current, expected }: { current: number; expected: number }) => ({
    code: 'requirements_invalid',
    message: `another change came first: the grove is at version ${current}, not ${expected}`,
    details: { current_seq: current },
  }),
  /**
   * Another change was published while the guards were checking this change. The leader then repeats the
   * checks automatically, so an operator sees this refusal only if that keeps happening.
   */
  'needs-review': () => ({
    code: 'operation_in_progress',
    message: 'other changes kept coming first while this one was reviewed: try again',
    details: { needs_review: true },
  }),
  withdrawn: () => ({
    code: 'requirements_invalid',
    message: 'the change was withdrawn before it was published',
    details: { withdrawn: true },
  }),
  'no-member': (fingerprint: string) => ({
    code: 'not_found',
    message: `no member has the fingerprint ${printable(fingerprint, 64)}: see \`members\``,
  }),
  'no-app': (app: string) => ({
    code: 'not_found',
    message: `there is no app ${app} on this node: see \`apps list\``,
    details: { app },
  }),
  'no-address': () => ({
    code: 'requirements_invalid',
    message: 'this node has no IP address that others can dial',
  }),
  'no-reports': () => ({ code: 'not_found', message: 'this node has no reports of members' }),
  'follows-events': () => ({
    code: 'requirements_invalid',
    message: 'this connection streams the events already: open another connection',
  }),
  stopping: () => ({ code: 'operation_in_progress', message: 'the node is stopping' }),
  failed: (failure: string, beginsAgain?: boolean) => ({
    code: 'internal',
    message: `the node cannot go on and ${beginsAgain ? 'will begin again by itself' : 'must be restarted'}: ${failure}`,
  }),
} satisfies { readonly [name: string]: (...facts: never[]) => Refusal };

type Facts = { [Name in keyof typeof refusalTable]: Parameters<(typeof refusalTable)[Name]> };

export function refusalOf<Name extends keyof Facts>(name: Name, ...facts: Facts[Name]): Refused {
  const byName: { [Each in keyof Facts]: (...facts: Facts[Each]) => Refusal } = refusalTable;
  return { ok: false, reason: byName[name](...facts) };
}
