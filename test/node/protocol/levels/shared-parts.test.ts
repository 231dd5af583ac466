/**
 * A payload shares its unchanged parts with the one before it, and what was found out about them. None of
 * that may change a result.
 */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  allValues,
  assignedApps,
  canonicalBytes,
  canonicalText,
  diffCanonical,
  draftPayload,
  gainedReaders,
  groupedBy,
  isFingerprint,
  lostReaders,
  mayGetOtherApps,
  payloadView,
  toJson,
  valueNames,
} from '../../../../src/node/protocol/index.ts';
import type { Change, Payload } from '../../../../src/node/protocol/types.ts';
import { signedValue } from '../../../../src/simulation/world/simulated-signers.ts';
import { Grove, late, leader, member, other, start } from '../drafted-grove.ts';
import { noon } from '../fixtures.ts';

const site = fc.constantFrom(member.fingerprint, other.fingerprint, late.fingerprint);
const group = fc.constantFrom('north', 'south');
const level = fc.oneof(fc.constant({}), fc.record({ on: fc.oneof(site, group) }));
const placed = <Entry>(entry: fc.Arbitrary<Entry>) =>
  fc.tuple(entry, level).map(([fields, on]) => ({ ...fields, ...on }));
const apps = ['one', 'two'].map(signedValue);
const plain = fc.oneof(
  fc.record({
    name: fc.constantFrom('ntp', 'port'),
    kind: fc.constantFrom('text' as const, 'text' as const, 'multiline' as const),
    value: fc.string({ unit: 'grapheme-ascii', minLength: 1, maxLength: 40 }),
  }),
  fc.record({
    name: fc.constant('app-shop'),
    kind: fc.constant('app' as const),
    value: fc.constantFrom(...apps, ''),
  }),
);
const edit = fc.oneof(
  { weight: 4, arbitrary: fc.record({ set: fc.array(placed(plain), { minLength: 1, maxLength: 2 }) }) },
  {
    weight: 2,
    arbitrary: fc.record({
      secrets: fc.tuple(placed(fc.constant({ name: 'pin', kind: 'password' as const }))),
    }),
  },
  fc.record({ unset: fc.tuple(placed(fc.record({ name: fc.constantFrom('ntp', 'pin', 'app-shop') }))) }),
  fc.record({
    groups: fc.tuple(
      fc.record({
        name: group,
        add: fc.array(site, { maxLength: 1 }),
        remove: fc.array(site, { maxLength: 1 }),
      }),
    ),
  }),
  fc.record({ dropGroups: fc.tuple(group) }),
);
const tryOn = { members: [member.fingerprint], bakeSeconds: 60, promotes: false };
const change = fc.oneof(
  { weight: 12, arbitrary: edit.map((fields) => (): Change => ({ kind: 'settings', ...fields })) },
  edit.map((fields) => (): Change => ({ kind: 'settings', ...fields, tryOn })),
  fc.constantFrom('promote' as const, 'abort' as const).map(
    (step) =>
      ({ trial }: Payload): Change => ({ kind: 'trial', id: trial?.id ?? 0, step }),
  ),
  fc.tuple(site, fc.boolean()).map(
    ([fp, add]) =>
      (): Change => ({ kind: 'standby', fp, add, recoveryKey: leader.publicKey }),
  ),
  site.map((fp) => (): Change => ({ kind: 'revoke', fp })),
  site.map((fp) => (): Change => ({ kind: 'invite', member: { fp, label: `site-${fp.slice(0, 4)}` } })),
);

const unshared = (payload: Payload) => payloadView(JSON.parse(JSON.stringify(toJson(payload))));

/** Each draft gets the same random bytes. */
function draft(current: Payload, wanted: Change) {
  const options = {
    now: noon,
    sealer: new Grove().sealer(leader),
    signer: leader,
    secretValues: [`${current.seq}`],
  };
  const drafted = draftPayload(current, wanted, options);
  return drafted.ok ? (drafted.value.unchanged ? 'unchanged' : drafted.value.json) : drafted.reason.message;
}

it('drafts, prints, patches and compares as it does for payloads that share nothing', async () => {
  let published = 0;
  await fc.assert(
    fc.property(fc.array(change, { minLength: 25, maxLength: 25 }), (changes) => {
      let json = toJson({ ...start, groups: [{ name: 'north', members: [member.fingerprint] }] });
      for (const changeOn of changes) {
        const before = payloadView(json);
        const next = draft(before, changeOn(before));
        const plainNext = draft(unshared(before), changeOn(before));
        expect(JSON.parse(JSON.stringify(next))).toEqual(JSON.parse(JSON.stringify(plainNext)));
        if (typeof next === 'string') continue;
        const [base, bytes] = [canonicalBytes(json), canonicalBytes(next)];
        expect(new TextDecoder().decode(bytes)).toBe(canonicalText(next));
        expect(diffCanonical(base, bytes)).toEqual(diffCanonical(base.slice(), bytes.slice()));
        expectSameFindings(before, payloadView(next));
        json = next;
        published += 1;
      }
    }),
    { numRuns: 15 },
  );
  expect(published).toBeGreaterThan(40);
}, 120_000);

function expectSameFindings(before: Payload, after: Payload): void {
  for (const find of [gainedReaders, lostReaders])
    expect(find(before, after)).toEqual(find(unshared(before), unshared(after)));
  const concerned = mayGetOtherApps(before, after);
  for (const { fp } of after.members.filter((one) => !concerned.includes(one)))
    expect(assignedApps(after, fp)).toEqual(assignedApps(before, fp));
  const values = allValues(after);
  expect(valueNames(after)).toEqual(
    new Set([...values, ...(after.trial?.set ?? [])].map(({ name }) => name)),
  );
  for (const namesakes of groupedBy(values, ({ name }) => name).values())
    expect(new Set(namesakes.map(({ kind }) => kind)).size).toBe(1);
  for (const { on } of values)
    if (on !== undefined && !isFingerprint(on)) expect(after.groups?.map(({ name }) => name)).toContain(on);
}
