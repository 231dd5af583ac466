/**
 * Resolves the names of members, groups and levels in an operator's request. One request may contain
 * thousands of names.
 */

import { didYouMean, foldCase, plainLabel } from '../../../support/text/index.ts';
import { isFingerprint, memoized, printable, refuse } from '../../protocol/index.ts';
import type { Payload, Place, Refusal, Result } from '../../protocol/types.ts';
import { findNamed } from '../find-named.ts';

const nameCharactersMax = 64;

export class Names {
  readonly #payload: Pick<Payload, 'members' | 'groups'>;
  /** Maps each group's name in lower case to the spelling that the grove uses. */
  readonly #groups = new Map<string, string>();

  constructor(payload: Pick<Payload, 'members' | 'groups'>) {
    this.#payload = payload;
    for (const { name } of payload.groups ?? []) this.#groups.set(foldCase(name), name);
  }

  /**
   * Finds a group regardless of case, and returns its exact name. A new group that was passed to `spellGroup`
   * is found too.
   */
  group(text: string): Result<string, Refusal> {
    const name = this.#groups.get(foldCase(text));
    if (name !== undefined) return { ok: true, value: name };
    const group = printable(text, nameCharactersMax);
    const next = didYouMean(group, [...this.#groups.values()]) ?? 'see `group list`';
    return refuse('not_found', `no group is called "${group}": ${next}`, { group });
  }

  /**
   * Returns the exact name of a group that may not exist yet. An existing group keeps the spelling that the
   * grove uses. A new group gets the spelling with which the request first names it.
   */
  spellGroup(text: string): string {
    const name = this.#groups.get(foldCase(text)) ?? plainLabel(text);
    this.#groups.set(foldCase(name), name);
    return name;
  }

  spellGroups(texts: readonly string[]): readonly string[] {
    return [...new Set(texts.map((text) => this.spellGroup(text)))];
  }

  /** Finds a member's fingerprint by the same rules as `findMember`. */
  member(text: string): Result<string, Refusal> {
    const members = indexMembers(this.#payload.members);
    const exact = members.exact.get(text) ?? null;
    if (exact !== null) return { ok: true, value: exact };
    const found = findNamed(text, members.all, '`members`');
    return found.ok ? { ok: true, value: found.value.fingerprint } : found;
  }

  /** Finds the fingerprints of the named members, without duplicates. */
  members(texts: readonly string[]): Result<readonly string[], Refusal> {
    const found = new Set<string>();
    for (const text of texts) {
      const member = this.member(text);
      if (!member.ok) return member;
      found.add(member.value);
    }
    return { ok: true, value: [...found] };
  }

  /**
   * Resolves a text to a level, and returns it in `on`, as a group's name or a member's fingerprint. If
   * `text` is undefined, the level is the whole grove, and the result has no `on`.
   */
  level(text: string | undefined): Result<{ readonly on?: string }, Refusal> {
    if (text === undefined) return { ok: true, value: {} };
    const group = this.#groups.get(isFingerprint(text) ? text : foldCase(text));
    if (group !== undefined) return { ok: true, value: { on: group } };
    const member = this.member(text);
    if (member.ok) return { ok: true, value: { on: member.value } };
    if (member.reason.code !== 'not_found') return member;
    const typed = printable(text, nameCharactersMax);
    const known = [...this.#groups.values(), ...this.#payload.members.map(({ label }) => label)];
    const next = didYouMean(typed, known) ?? 'see `group list` and `members`';
    return refuse('not_found', `no member or group is called "${typed}": ${next}`, { field: 'on' });
  }

  /**
   * Resolves the levels in a list of params. In each entry, `on` names a level as the operator typed it, and
   * is replaced by the group's exact name or the member's fingerprint.
   */
  places(
    given: readonly { readonly name: string; readonly on?: string | undefined }[],
  ): Result<readonly Place[], Refusal> {
    const places: Place[] = [];
    for (const { name, on } of given) {
      const level = this.level(on);
      if (!level.ok) return level;
      places.push({ name, ...level.value });
    }
    return { ok: true, value: places };
  }

  /**
   * Resolves the members and groups that were named for a trial to a sorted list of fingerprints. A label
   * such as `1042` may also be the beginning of another member's fingerprint, which does happen among
   * thousands of numbered sites. Here the label takes precedence.
   */
  membersOfLevels(texts: readonly string[]): Result<readonly string[], Refusal> {
    const { labelled } = indexMembers(this.#payload.members);
    const found = new Set<string>();
    for (const text of texts) {
      const level = this.level((isFingerprint(text) ? null : labelled.get(text)) ?? text);
      if (!level.ok) return level;
      const { on = '' } = level.value;
      for (const fp of this.#payload.groups?.find(({ name }) => name === on)?.members ?? [on]) found.add(fp);
    }
    return { ok: true, value: [...found].sort() };
  }
}

/**
 * Indexes the members by name. `exact` has the fingerprints, and the labels that cannot be mistaken for a
 * fingerprint. A label that consists of hex digits could be the beginning of a fingerprint, so it goes into
 * `labelled` instead. A label that several members share maps to null.
 */
const indexMembers = memoized((members: Payload['members']) => {
  const exact = new Map<string, string | null>();
  const labelled = new Map<string, string | null>();
  for (const { fp, label } of members) {
    const plain = plainLabel(label);
    const index = /^[0-9a-f\s:-]+$/i.test(plain) ? labelled : exact;
    index.set(plain, index.has(plain) ? null : fp);
  }
  for (const { fp } of members) exact.set(fp, fp);
  return { all: members.map(({ fp, label }) => ({ fingerprint: fp, label })), exact, labelled };
});
