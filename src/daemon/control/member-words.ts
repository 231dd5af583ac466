/** The texts for operators about the state of a member, with advice. */
import type { MemberStanding } from '../../operator/index.ts';
import { shortFingerprint } from '../../protocol/index.ts';

interface Words {
  /** Follows the member's label. */
  readonly reason: string;
  readonly next: string;
}

type Reasons = readonly (readonly [code: string, words: Words])[];

/**
 * Why a member does not have the new version, in order of importance: the first one that it reports is shown. A failing
 * app is no reason for that.
 */
const reasonsBehind: Reasons = [
  [
    'store-degraded',
    {
      reason: 'it cannot store the new version: its disk is full or does not take writes',
      next: 'free space on its disk; it then goes on by itself',
    },
  ],
  [
    'created-in-future',
    {
      reason: 'it set the new version aside, which is dated more than five minutes ahead of its clock',
      next: 'set the clocks of this node and of that one',
    },
  ],
  [
    'seq-jump',
    {
      reason: 'it set the new version aside, whose number is far ahead of its own',
      next: 'run `seedling-ctl grove status` on it, which names the command that takes the version',
    },
  ],
];

/** Why the apps of a member do not follow the new version that it has. */
const reasonsFailing: Reasons = [
  [
    'install-failed',
    {
      reason: 'an app could not be installed',
      next: 'run `seedling-ctl apps list` on it, which says why',
    },
  ],
  [
    'app-failing',
    {
      reason: 'a command of an app fails',
      next: 'run `seedling-ctl apps list` on it, which says why',
    },
  ],
  [
    'app-held',
    {
      reason: 'an app is not tried again by itself',
      next: 'run `seedling-ctl apps list` on it, which says why, and then `seedling-ctl apps retry`',
    },
  ],
  [
    'mapping-incompatible',
    {
      reason: 'a value does not fit one of its apps, which keeps the last good one',
      next: 'publish another value; `seedling-ctl grove mappings` on it says which one does not fit',
    },
  ],
  [
    'file-differs',
    {
      reason: 'a file of an app was changed by hand',
      next: 'run `seedling-ctl apps list` on it, which names the app',
    },
  ],
];

/** The advice for the operator of another machine, as the machine's own operator reads it. */
export function adviceHere(next: string): string {
  return next.replace(' on it', '');
}

export interface Described {
  readonly state: MemberStanding['state'];
  readonly fingerprint: string;
  readonly problems: readonly string[];
  /** The text for `since`; null when the time is unknown. */
  readonly sinceText: string | null;
}

// g[impl report.words]
export function describeMember({
  state,
  fingerprint,
  problems,
  sinceText,
}: Described): Pick<MemberStanding, 'text' | 'reason' | 'next'> {
  const since = sinceText === null ? '' : ` since ${sinceText}`;
  const firstOf = (reasons: Reasons) => reasons.find(([code]) => problems.includes(code))?.[1];
  switch (state) {
    case 'up-to-date':
      return { text: 'up to date', reason: null, next: null };
    case 'applying':
      return { text: 'being told of the new version', reason: null, next: null };
    case 'failing':
      return described('has the new version, but', firstOf(reasonsFailing), {
        reason: 'an app does not follow it',
        next: 'run `seedling-ctl apps list` on it, which says why',
      });
    case 'behind':
      return described(`behind${since}, because`, firstOf(reasonsBehind), {
        reason: 'the new version has not reached it yet',
        next: 'wait a moment; if it stays so, run `seedling-ctl status` on it',
      });
    case 'silent':
      return {
        text: `has not answered${since}`,
        reason: 'nothing was heard from it since the new version was published',
        next: 'wait half a minute: by then it is known whether it is off',
      };
    case 'off':
      return {
        text: `off${since}`,
        reason: 'its links ended and none came back',
        next: `see that it runs and reaches the network; if it is gone for good, run \`seedling-ctl grove revoke ${shortFingerprint(fingerprint)}\``,
      };
    case 'invited':
      return {
        text: 'invited, has not joined',
        reason: 'it was never linked with a member',
        next: `run on it what \`seedling-ctl grove invite ${shortFingerprint(fingerprint)}\` prints`,
      };
    case 'unknown':
      return {
        text: 'not known',
        reason: 'it is not linked with this node, and its program sends no reports',
        next: 'update its program, or run `seedling-ctl status` on it',
      };
    case 'revoked':
      return { text: `revoked${since}`, reason: 'it was removed from the grove', next: null };
  }
}

function described(
  head: string,
  words: Words | undefined,
  otherwise: Words,
): Pick<MemberStanding, 'text' | 'reason' | 'next'> {
  const { reason, next } = words ?? otherwise;
  return { text: `${head} ${reason}`, reason, next };
}
