/** `/page/tokens`: the tokens, each with only its newest arrivals and how they stand. */
import type { ResultOf, Rollout } from '../../operator/index.ts';
import type { TokenRow } from '../contract.ts';
import { standOf } from './member-rows.ts';

const arrivalsMax = 12;
const endedMax = 20;

type Token = ResultOf<'/grove/token/list'>[number];

export interface ListedToken extends Pick<Token, Exclude<keyof TokenRow, 'arrivals'>> {
  readonly members: readonly Pick<TokenRow['arrivals'][number], 'fingerprint' | 'label' | 'host'>[];
}

/** Newest first. */
export function tokenRowsOf(tokens: readonly ListedToken[], rollout: Rollout): readonly TokenRow[] {
  if (tokens.length === 0) return [];
  const standings = new Map(rollout.members.map((member) => [member.fingerprint, member]));
  const newest = tokens.toSorted((left, right) => right.created_at.localeCompare(left.created_at));
  const ended = newest.filter(({ state }) => state !== 'valid').slice(0, endedMax);
  return [...newest.filter(({ state }) => state === 'valid'), ...ended].map((token) => {
    const { id, state, uses, used, created_at, expires_at, label_prefix, groups = [] } = token;
    const arrivals = token.members.slice(-arrivalsMax).map(({ fingerprint, label, host }) => {
      const member = standings.get(fingerprint);
      const stand = member === undefined ? 'revoked' : standOf(member);
      return { fingerprint, label: member?.label ?? label, host, stand, text: member?.text ?? 'revoked' };
    });
    return {
      id,
      state,
      uses,
      used,
      created_at,
      expires_at,
      label_prefix,
      groups,
      arrivals: arrivals.reverse(),
    };
  });
}
