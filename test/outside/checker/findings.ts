/**
 * All that the checker can find: breaches of docs/guarantees.md, and the exceptions that this page states.
 */

/** `canHeal`: the guarantee is about the end of a run, so the breach may disappear if the run goes on. */
export const breachTable = {
  'a node died by itself': { canHeal: false },
  'no rightful leader signed a version': { canHeal: false },
  'a number has two contents': { canHeal: false },
  'a fork was not reported': { canHeal: true },
  'a node returned to an older version': { canHeal: false },
  'a change was undone without a stated cause': { canHeal: false },
  'a restore lost what its backup had': { canHeal: false },
  'an undone change is not named': { canHeal: true },
  'a change in force is named as undone': { canHeal: true },
  'an ok was lost without a stated cause': { canHeal: true },
  'an ok names the wrong version': { canHeal: false },
  'a refused change was published': { canHeal: false },
  'a compare-and-set built on another version': { canHeal: false },
  'a restored leader answered ok without a member': { canHeal: false },
  'after the faults, not just the one leader answers ok': { canHeal: false },
  'a member was called up to date without the version': { canHeal: false },
  'a member did not get the newest version': { canHeal: true },
  'a watcher did not get the newest values': { canHeal: true },
  'params are not those of the version': { canHeal: false },
  'a watcher got values of two versions': { canHeal: false },
  'a watcher returned to an older value': { canHeal: false },
  'a node lost its last values': { canHeal: false },
  'a revoked member got a later version': { canHeal: false },
  'a revoked member read a later value': { canHeal: false },
} as const;

/** Each exception with the words in which the page states it. A test finds them there. */
export const exceptionTable = {
  takeover: 'A takeover sets aside the versions that the new leader lacks',
  'a better-ranked takeover': 'the one that was added first wins',
  "a former leader's hand-over": 'hands over to another member, that member wins',
  'a withdrawn grant': 'If the former leader withdraws a grant',
  'a revoked leader takes the grove back': 'A revoked former leader can take the grove back',
  recovery: 'A recovery leaves out the versions after the one that you choose',
  fork: 'the changes of the version with the larger hash are undone',
  'a restored leader': "either side's changes can be undone",
  'a lost disk': 'nobody notices its loss',
  'a number with other content': 'a number can return with other content',
  'expect_seq on other content': 'which `expect_seq` does not notice',
  'an undone removal': 'the revoked machine is a member again',
  'a loss that cannot be named': 'other losses that cannot be named',
  'the leader cannot tell': 'says that it cannot tell',
  'a misplaced parting after a restore': 'may then compare with the wrong version',
} as const;

export type Breach = keyof typeof breachTable;
export type Exception = keyof typeof exceptionTable;

export type Finding = ({ readonly breach: Breach } | { readonly exception: Exception }) & {
  readonly at: { readonly atMs: number; readonly node: number };
  readonly detail: string;
};

export function breach(kind: Breach, at: Finding['at'], detail: string): Finding {
  return { breach: kind, at, detail };
}

export function stated(kind: Exception, at: Finding['at'], detail: string): Finding {
  return { exception: kind, at, detail };
}
