/**
 * The table of all guards. A guard is a refusal that an operator may lift with `--accept CODE`, because only
 * a person can know whether the risk is intended. Code that detects a guard's condition passes only the facts
 * to `guarded`, and the wording comes from this table. The codes are stable, and docs/reference/guards.md has
 * a row for each.
 */
import type { ErrorCode } from '../types.ts';
import { run, say, step, type Wording } from './wording.ts';

export interface GuardEntry {
  /** Says what blocks the request, and how to go on safely. */
  readonly words: (facts: never) => Wording;
  /** The risk of lifting the guard, worded to end a sentence that begins "With `--accept CODE`,". */
  readonly risk: string;
  /** The label of the page's button that accepts the guard. */
  readonly button: string;
  /** The refusal's error code, which is `requirements_invalid` by default. */
  readonly error?: ErrorCode;
  /** If set, this guard does not refuse a dry run, and only adds a note to its answer. */
  readonly isNoteInPreview?: true;
}

/**
 * Makes the table entry for a guard that has no wording of its own. The code that detects the guard's
 * condition supplies the whole message, as `lines`.
 */
function ofLines(risk: string, button: string) {
  return {
    words: ({ lines }: { lines: Wording | string }) => say`${lines}`,
    risk,
    button,
    isNoteInPreview: true,
  } as const;
}

export const guardTable = {
  // Guards about values and apps.
  'failed-value': {
    words: ({ failures, remedy }: { failures: string; remedy?: Wording }) =>
      say`${failures}. ${remedy ?? 'Try it again with --try-on'}`,
    risk: 'members get it without a trial, and it may fail on all of them',
    button: 'Publish the failed value',
    // This guard must not fail a dry run, because a CI job first previews its params file without `--try-on`.
    // The job adds `--try-on` only when it really applies the file.
    isNoteInPreview: true,
  },
  'kept-data': {
    words: ({ loss }: { loss: string }) =>
      say`${loss}. To keep the data, deploy these files with the present target and \`keep\``,
    risk: 'the service may lose its data',
    button: 'Publish anyway',
    isNoteInPreview: true,
  },
  'changed-owner': ofLines('the service may be unable to write its data', 'Change the owner'),
  'waiting-release': {
    words: (facts: { app: string; waiting: string; labels: string; wayBack: Wording }) =>
      say`a new release of ${facts.waiting} waits for ${facts.app} on ${facts.labels}: deploy a fix, or take both back with ${facts.wayBack}`,
    risk: 'the release that waits runs against the earlier release of the other app',
    button: 'Let the waiting release run',
    isNoteInPreview: true,
  },
  unproven: ofLines('members get a release that may never have worked', 'Go back anyway'),
  'refused-value': ofLines('those apps fail, and keep their present values', 'Publish this value'),
  template: ofLines('those apps fail until the value or the template changes', 'Publish anyway'),
  'false-section': ofLines('the section is written although the value says false', 'Publish anyway'),
  'shared-file': ofLines('members refuse one of the two apps', 'Publish anyway'),
  'required-value': {
    words: ({ name, by }: { name: string; by: string }) =>
      say`${name} would be empty or missing, and is required by ${by}: set another value, or change the app first`,
    risk: 'that app runs with an empty text, or fails',
    button: 'Go on without the value',
    isNoteInPreview: true,
  },
  'ended-app': {
    words: ({ app, labels, line }: { app: string; labels: string; line?: string }) =>
      line === undefined
        ? say`the file's groups end the app ${app} on ${labels}: correct the groups, or retire the app first`
        : say`pruning ends the app ${app} on ${labels}, and the leader knows of no file that has named it: add ${line}, or retire the app first`,
    risk: 'its files and services stay there, and Grove no longer manages them',
    button: 'End the app there',
    isNoteInPreview: true,
  },
  'untrusted-signer': {
    words: ({ name, signer, labels }: { name: string; signer: string; labels: string }) =>
      say`no member there trusts the key ${signer}: ${labels} will refuse this ${name}. Sign it with a key that \`seedling-ctl apps signers\` lists, or run \`seedling-ctl apps trust\` on each machine`,
    risk: 'they refuse the release, and run it as soon as the key is trusted',
    button: 'Publish anyway',
    isNoteInPreview: true,
  },
  'stale-checkout': ofLines('the members lose the changes of that release', 'Take that release back'),
  'taken-back': {
    words: ({ what }: { what: string }) => say`${what}: revert its commit, or commit a fix`,
    risk: 'the members get it again',
    button: 'Publish it again',
    isNoteInPreview: true,
  },
  untried: {
    words: ({ lacking, isNamed }: { lacking: string; isNamed: boolean }) =>
      isNamed
        ? say`no reachable member of the trial ${lacking}: name one, or give --try-on a number`
        : say`no reachable member ${lacking}: wait until one is back (${run(step('grove rollout'), 'see')})`,
    risk: 'the trial begins without that evidence, and is never promoted by itself',
    button: 'Begin the trial anyway',
  },
  unwatched: {
    words: ({ values }: { values: string }) =>
      say`only programs watch ${values}, and none of them runs: start one, or publish without --try-on`,
    risk: 'the trial proves nothing about that change, and passes without it',
    button: 'Go on without evidence',
  },
  'not-passed': {
    words: ({ id, state }: { id: number; state: string }) =>
      say`trial ${id} has not passed, so there is no evidence for its values. ${state}`,
    risk: 'every member gets values that may fail',
    button: 'Promote anyway',
  },
  'unclear-hours': {
    words: ({ causes, advice }: { causes: string; advice: string }) => say`${causes}. ${advice}`,
    risk: 'changes may wait for ever, or run at other hours than you mean',
    button: 'Publish these hours',
  },
  'doubtful-source': {
    words: ({ lines }: { lines: string }) => say`${lines}\nNothing was signed`,
    risk: 'the definition and its sources are signed as they are, and an absent source as it was last signed',
    button: 'Deploy anyway',
  },
  'unknown-app': {
    words: ({ app, hint, on }: { app: string; hint: string; on?: string }) =>
      say`${on === undefined ? 'no member reports an' : `${on} reports no`} app ${app}: ${hint}`,
    risk: 'a version is published that may concern no member',
    button: 'Ask anyway',
    error: 'not_found',
  },

  // Guards about secrets.
  'new-reader': {
    words: ({ readers, doubts }: { readers: string; doubts?: Wording }) => say`${readers}${doubts ?? ''}`,
    risk: 'they get the secret, and no later version takes that back',
    button: 'Give them the secret',
    isNoteInPreview: true,
  },
  'unheard-members': {
    words: ({ labels, after }: { labels: string; after: string }) =>
      say`new secrets wait for ${labels}: a member that was not heard since the ${after} may know of a removal that this leader lacks. Try again later, or check that ${step('grove members')} and \`group list\` show nobody that was removed`,
    risk: 'the wait ends for good, and a revoked machine that is still listed gets the secret',
    button: 'Stop waiting for them',
    error: 'operation_in_progress',
    isNoteInPreview: true,
  },
  'revoked-listed': {
    words: ({ who }: { who: string }) =>
      say`the former grove had revoked ${who}: run \`revoke\` first, unless a thief had done that`,
    risk: 'a revoked machine may get the secret',
    button: 'Keep that member',
    isNoteInPreview: true,
  },
  'stand-in': {
    words: ({ name, problem }: { name: string; problem: string }) => say`the value of ${name} ${problem}`,
    risk: 'apps get exactly this text as the secret',
    button: 'Use this very text',
  },
  'plain-secret': ofLines(
    'every member can read the value, and it stays in the history',
    'Publish as plain text',
  ),
  'split-pair': ofLines(
    'the service may get a certificate that its key does not fit',
    'Revert without the key',
  ),
  'exposed-secret': {
    words: ({ advice }: { advice: string }) => say`${advice}. Do that before the rename`,
    risk: 'the warning ends although a former reader still knows the secret',
    button: 'Rename anyway',
  },
  'private-key': ofLines('every member can read these keys', 'Publish these keys'),

  // Guards about members.
  'not-joined': {
    words: ({ lines }: { lines: string }) =>
      say`${lines}\nCorrect a misspelt label, or let the site join first`,
    risk: 'such sites are left out, and get their values when the file is applied after they have joined',
    button: 'Leave them out',
  },
  'last-hub': {
    words: ({ hub, labels }: { hub: string; labels: string }) =>
      say`${hub} is the last hub known to ${labels}. Add another hub and wait until they have linked with it`,
    risk: "no change reaches them until a member answers at the hub's address again",
    button: 'Cut them off',
  },

  // Guards about leaders.
  holding: {
    words: ({ after }: { after: 'restore' | 'copy' }) =>
      say`this leader ${after === 'copy' ? 'was started from a copy of its database' : 'was restored from a backup'} and has heard no member since, so it refuses changes: the members may have newer versions. Wait until ${step('grove peers')} shows a link`,
    risk: 'it publishes at once, and may undo a version that only members have',
    button: 'Publish without waiting',
    isNoteInPreview: true,
  },
  'lost-version': {
    words: ({ lost, held }: { lost: number; held: number }) =>
      say`this node has lost version ${lost} of the grove and holds version ${held}: link it with a member that has the newer one`,
    risk: 'the grove goes on without the changes of the lost version',
    button: 'Go on without that version',
    isNoteInPreview: true,
  },
  'told-removed': {
    words: ({ takesBack }: { takesBack: boolean }) =>
      say`a member says that another leader revoked this node, and ${takesBack ? "this change withdraws the standbys' grants" : 'no linked member follows this node'}. Look at \`status\` on a member, and go on only if that claim is false or a thief leads`,
    risk: 'the change may reach nobody, or take the grove back and undo every change since',
    button: 'Publish although revoked',
    isNoteInPreview: true,
  },
  'cut-off': {
    words: () =>
      say`no linked member follows this leader, so it cannot know whether a standby has taken over. Wait until ${step('grove peers')} shows a link`,
    risk: 'a takeover is cancelled, with every change since',
    button: 'Withdraw the grant anyway',
  },
  'standby-away': {
    words: ({ label }: { label: string }) =>
      say`the standby ${label} cannot be reached, and may have taken over. Wait until ${step('grove members')} shows that it is back`,
    risk: 'a takeover of that standby is cancelled, with every change since',
    button: 'Hand over without it',
  },
  'successor-away': {
    words: ({ label }: { label: string }) =>
      say`${label} cannot be reached, so it could not begin to lead. Wait until ${step('grove members')} shows that it is back`,
    risk: 'nobody can publish until it is back, or until you withdraw the hand-over',
    button: 'Hand over anyway',
  },
  'never-linked': {
    words: ({ label }: { label: string }) =>
      say`${label} has never had a link to a member, so it could not lead: let it join first`,
    risk: 'the grove counts on a machine that may never get its grant',
    button: 'Name it anyway',
  },
  'leader-heard': {
    words: ({ label }: { label: string }) =>
      say`${label} leads this grove and is heard: go on only if that machine is stolen or lost. For a planned move, run \`hand-over\` there`,
    risk: 'two machines lead, and changes of one of them are lost',
    button: 'Lead anyway',
  },
  'leader-leaves': {
    words: () => say`this node leads its grove: hand it over first`,
    risk: 'nobody can publish until a member takes over',
    button: 'Leave anyway',
  },
} as const satisfies { readonly [code: string]: GuardEntry };

export type GuardCode = keyof typeof guardTable;
