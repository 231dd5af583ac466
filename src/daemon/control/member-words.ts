/** The texts for operators about the state of a member, with advice. */
import type { MemberStanding } from '../../operator/index.ts';
import {
  type AppTrouble,
  type PublishedVersion,
  shortFingerprint,
  troubleWords,
  type VerdictCause,
} from '../../protocol/index.ts';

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

const upgradeNeeded: Words = {
  reason: 'its program does not understand all of it',
  next: 'upgrade the program on it',
};

/** Why the apps of a member do not follow the new version that it has. */
const reasonsFailing: Reasons = [
  [
    'store-unreadable',
    {
      reason: 'it cannot read its database, and so cannot say how its apps stand',
      next: 'run `seedling-ctl doctor` on it',
    },
  ],
  ['upgrade-needed', upgradeNeeded],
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
  readonly cause?: VerdictCause | null;
  readonly troubles?: readonly AppTrouble[];
  /** Apps that fail, including those that `troubles` does not name. */
  readonly failing?: number;
  /** The version that the member did not confirm before it vanished. */
  readonly lost?: LostAfter | null;
  readonly isLinked?: boolean;
  /** The member should have answered long ago, or be known to be off. */
  readonly isOverdue?: boolean;
}

export interface LostAfter extends Pick<PublishedVersion, 'seq' | 'changed'> {
  readonly isNewest: boolean;
  /** The member vanished so soon after the publish that the version is the likely cause. */
  readonly isSoon: boolean;
  /** That version is a step of the running trial, and the member is one of those that try it. */
  readonly isTrial?: boolean;
}

type MemberWords = Pick<MemberStanding, 'text' | 'reason' | 'next'>;

// g[impl report.words]
export function describeMember(member: Described): MemberWords {
  const { state, fingerprint, problems, sinceText, cause = null, lost = null } = member;
  const since = sinceText === null ? '' : ` since ${sinceText}`;
  const short = shortFingerprint(fingerprint);
  if (cause === 'left') {
    return {
      text: `left the grove, off${since}`,
      reason: 'its operator took it out of the grove',
      next: `run \`seedling-ctl grove revoke ${short}\`, or let it join again`,
    };
  }
  if (lost !== null) return describeLost(lost, state === 'off' ? `off${since}` : `nothing heard${since}`);
  switch (state) {
    case 'up-to-date':
      return { text: 'up to date', reason: null, next: null };
    case 'applying':
      return describeApplying(member);
    case 'failing':
      return describeFailing(member);
    case 'behind':
      return described(
        `behind${since}, because`,
        firstOf(reasonsBehind, problems) ?? (cause === 'other-payload' ? otherPayload : notReached),
      );
    case 'silent':
      return { text: `has not answered${since}`, ...silenceWords(member) };
    case 'off':
      return {
        text: `off${since}`,
        reason: 'its links ended and none came back',
        next: `see that it runs and reaches the network; if it is gone for good, run \`seedling-ctl grove revoke ${short}\``,
      };
    case 'invited':
      return {
        text: 'invited, has not joined',
        reason: 'it was never linked with a member',
        next: `run on it what \`seedling-ctl grove invite ${short}\` prints`,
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

const notReached: Words = {
  reason: 'the new version has not reached it yet',
  next: 'wait a moment; if it stays so, run `seedling-ctl status` on it',
};

const otherPayload: Words = {
  reason: 'it holds a version that this node did not publish, from another leader or from before a restore',
  next: 'compare `seedling-ctl grove status` on it and on this node',
};

function describeLost({ seq, changed, isNewest, isSoon, isTrial }: LostAfter, gone: string): MemberWords {
  const change = changed.length === 0 ? `version ${seq}` : `version ${seq} (${changed.join(', ')})`;
  const head = `lost after ${isNewest ? 'this version' : `version ${seq}`}, ${gone}`;
  const reason = `it was heard when ${change} was published, and vanished before it confirmed that version`;
  if (!isSoon) return { text: head, reason, next: 'see that it runs and reaches the network' };
  const later = isNewest ? '' : ', which also undoes all later versions';
  const undo =
    isTrial === true
      ? 'see what is on trial with `seedling-ctl grove trial`, and end it with `seedling-ctl grove trial abort`'
      : `see what that version changed with \`seedling-ctl grove history\`, and take it back with \`seedling-ctl grove revert ${Math.max(1, seq - 1)}\`${later}`;
  return {
    text: `${head}; the likely cause is ${change}`,
    reason,
    next: `${undo}; if the member stays away, somebody has to look at it on site`,
  };
}

function silenceWords({ cause, isLinked, isOverdue }: Described): Words {
  if (cause === 'awaited') {
    return {
      reason: 'this node has just started or taken over, and has not heard it yet',
      next: 'wait a minute: by then it is known whether it is off',
    };
  }
  const reason = 'nothing was heard from it since the new version was published';
  if (isOverdue !== true)
    return { reason, next: 'wait half a minute: by then it is known whether it is off' };
  return isLinked === true
    ? { reason, next: 'it is linked and does not take the version: run `seedling-ctl doctor` on it' }
    : { reason, next: 'see that it runs and reaches the network' };
}

const noKey = 'it has not got the key of the secrets';

function describeApplying({ cause, troubles = [] }: Described): MemberWords {
  if (cause === 'no-key') return { text: 'waits for the key of the secrets', reason: noKey, next: null };
  if (cause === 'restarted')
    return { text: 'has started again', reason: 'it has not reported since its start', next: null };
  const [first] = troubles;
  if (first === undefined) return { text: 'applying the new version', reason: null, next: null };
  const { reason, next } = troubleWords(first);
  return { text: reason, reason, next };
}

function describeFailing({ cause, problems, troubles = [], failing = 0 }: Described): MemberWords {
  if (cause === 'identity-conflict') {
    return described('is not one machine:', {
      reason: 'two processes use its key, so only one of them may have the new version',
      next: 'stop the copies, give each its own key with `seedlingd --new-identity`, and let them join again',
    });
  }
  const head = 'has the new version, but';
  if (cause === 'upgrade-needed') return described(head, upgradeNeeded);
  if (cause === 'no-levels') {
    const reason = "its program knows no groups, own values or trials, and takes the grove's values";
    return described(head, { reason, next: upgradeNeeded.next });
  }
  if (cause === 'no-key') {
    const next =
      'upgrade its program if it is an older one; else see `seedling-ctl grove status` on the leader';
    return described(head, { reason: noKey, next });
  }
  const [first] = troubles;
  if (first === undefined || problems.includes('upgrade-needed')) {
    const otherwise = { reason: 'an app does not follow it', next: listApps };
    return described(head, firstOf(reasonsFailing, problems) ?? otherwise);
  }
  const { reason, next } = troubleWords(first);
  const more = failing < 2 ? '' : ` (and ${failing - 1} more ${failing === 2 ? 'app' : 'apps'})`;
  return { text: `${reason}${more}`, reason, next };
}

const listApps = 'run `seedling-ctl apps list` on it, which says why';

function firstOf(reasons: Reasons, problems: readonly string[]): Words | undefined {
  return reasons.find(([code]) => problems.includes(code))?.[1];
}

function described(head: string, { reason, next }: Words): MemberWords {
  return { text: `${head} ${reason}`, reason, next };
}
