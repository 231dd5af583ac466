/**
 * `/page/members`: searches, counts and sorts all members on the node, so that the page gets only the rows
 * that it shows.
 */
import * as z from 'zod';
import type { DeployNode } from '../../deploy/method.ts';
import type { MemberStatus, Rollout } from '../../deploy/operate/contract/rollout-results.ts';
import { countEach } from '../../node/protocol/index.ts';
import { foldForSearch, naturalOrder } from '../../support/text/index.ts';
import {
  categoryWords,
  findCharactersMax,
  fingerprintDigitsMin,
  type MemberRow,
  type MembersPage,
  statusCategories,
} from '../contract.ts';
import { categoryOf, countCategories, rowOf } from './member-rows.ts';

/** More than a grove has members. */
const rowsMax = 10_000;

/** The params of every query of the page's own. */
export const wantedSchema = z.strictObject({
  // A browser may know a zone that the node does not: times are then in the node's own.
  time_zone: z.string().max(64).default(''),
  find: z.string().max(findCharactersMax).default(''),
  state: z.enum(statusCategories).nullable().default(null),
  group: z.string().max(256).default(''),
  program: z.string().max(256).default(''),
  offset: z.int().min(0).default(0),
  limit: z.int().min(0).max(rowsMax).default(50),
});
export type MembersPageRequest = z.infer<typeof wantedSchema>;

export function createMembersPage(
  served: DeployNode,
): (rollout: Rollout, wanted: MembersPageRequest) => MembersPage {
  // Sorting thousands of labels is the largest cost here, and they change seldom.
  let places: ReadonlyMap<string, number> = new Map();
  return ({ members }, wanted) => {
    if (members.some(({ label }) => !places.has(label))) {
      const labels = members.map(({ label }) => label).sort(naturalOrder);
      places = new Map(labels.map((label, place) => [label, place]));
    }
    const found = members.filter(matcherOf(wanted));
    const matching = found
      .filter((member) => wanted.state === null || categoryOf(member) === wanted.state)
      .map((member) => ({
        member,
        rank: statusCategories.indexOf(categoryOf(member)),
        place: places.get(member.label) ?? 0,
      }))
      .sort((left, right) => left.rank - right.rank || left.place - right.place);
    const { limit } = wanted;
    const lastOffset = Math.floor(Math.max(0, matching.length - 1) / Math.max(1, limit)) * limit;
    const offset = Math.min(wanted.offset, lastOffset);
    const current = members.filter(({ state }) => state !== 'revoked');
    return {
      counts: countCategories(found),
      matching: matching.length,
      offset,
      rows: withPeers(
        served,
        matching.slice(offset, offset + limit).map(({ member }) => rowOf(member)),
      ),
      programs: counted(current.flatMap((member) => member.program ?? [])),
      groups: counted(current.flatMap((member) => member.groups ?? [])),
    };
  };
}

function counted(names: readonly string[]): MembersPage['groups'] {
  return [...countEach(names)].sort(([left], [right]) => naturalOrder(left, right));
}

function matcherOf({ find, group, program }: MembersPageRequest): (member: MemberStatus) => boolean {
  const words = foldForSearch(find).split(/\s+/).filter(Boolean);
  const hasWords = (member: MemberStatus): boolean => {
    const text = searchedText(member);
    const begins = (word: string) =>
      word.length >= fingerprintDigitsMin && member.fingerprint.startsWith(word);
    return words.every((word) => text.includes(word) || begins(word));
  };
  return (member) =>
    (group === '' || member.groups?.includes(group) === true) &&
    (program === '' || member.program === program) &&
    (words.length === 0 || hasWords(member));
}

/** A member that undid a change is found as one that fails too, and a lost one as off. */
function searchedText(member: MemberStatus): string {
  const { label, text, state, is_leader, program, groups = [] } = member;
  const alike = state === 'failing' || state === 'off' ? categoryWords[state] : [];
  const role = `${is_leader ? 'leader' : ''} ${member.is_in_trial === true ? 'in the trial' : ''}`;
  const parts = [label, text, state, role, program, ...groups, ...categoryWords[categoryOf(member)]];
  return foldForSearch([...parts, ...alike].join(' '));
}

function withPeers(served: DeployNode, rows: readonly MemberRow[]): readonly MemberRow[] {
  const listed = rows.length === 0 ? null : served.peers();
  const peers = new Map(listed?.ok === true ? listed.value.map((peer) => [peer.fingerprint, peer]) : []);
  return rows.map((row) => {
    const peer = peers.get(row.fingerprint);
    if (peer === undefined) return row;
    const { connected, addresses, last_error, carrier } = peer;
    return { ...row, peer: { connected, addresses, last_error, carrier } };
  });
}
