/** Groups, values on three levels and trials, as the leader drafts them and members read them. */
import { describe, expect, it } from 'vitest';
import {
  atOnce,
  awaitedReaders,
  canonicalBytes,
  carryValuesInSteps,
  concernedMembers,
  countedBytes,
  diffPayloads,
  draftPayload,
  encodeVersionLine,
  groupsMax,
  levelSecrets,
  listChanges,
  membersAwaitingKeys,
  newcomerProblem,
  parseMessage,
  payloadLimits,
  payloadView,
  toJson,
  triedNames,
  unknownParts,
} from '../../../../src/node/protocol/index.ts';
import type { Change, Json, SettingsChange, TrialChange } from '../../../../src/node/protocol/types.ts';
import { Grove, late, leader, member, other, type Signer, start } from '../drafted-grove.ts';
import { noon } from '../fixtures.ts';

const everybody = [leader, member, other];
const edit = (fields: Omit<SettingsChange, 'kind'>): Change => ({ kind: 'settings', ...fields });
const text = (name: string, value: string, on?: string) =>
  ({ name, kind: 'text', value, ...(on === undefined ? {} : { on }) }) as const;
const secret = (name: string, on?: string) =>
  ({ name, kind: 'password', ...(on === undefined ? {} : { on }) }) as const;
const fingerprints = (members: readonly Signer[]) => members.map(({ fingerprint }) => fingerprint);
const group = (name: string, ...members: Signer[]) => ({ name, add: fingerprints(members), remove: [] });
const leaving = (name: string, ...members: Signer[]) => ({ name, add: [], remove: fingerprints(members) });
const on = (...members: Signer[]) => ({ members: fingerprints(members), bakeSeconds: 60, promotes: false });
const step = ({ payload }: Grove, name: TrialChange['step']): Change => ({
  kind: 'trial',
  id: payload.trial?.id ?? 0,
  step: name,
});
const valuesIn = (grove: Grove, name: string, members = everybody) =>
  members.map((one) => grove.valueOf(name, one));
const readersIn = ({ payload }: Grove) =>
  levelSecrets(payload).map((sealed) => sealed.for?.map(({ fp }) => fp));
const isAwaited = expect.stringContaining('has not received yet');

/** node-2 and node-3 are in the north, and node-3 has a value of its own. */
function north(): Grove {
  const grove = new Grove();
  const set = [text('ntp', 'grove'), text('ntp', 'north', 'north'), text('ntp', 'own', other.fingerprint)];
  expect(grove.change(edit({ groups: [group('north', member, other)], set }))).toBe('published');
  return grove;
}

describe('values on three levels', () => {
  // g[verify levels.member-values]
  it('give a member its own value, else its group’s, else the grove’s', () => {
    const grove = north();
    expect(valuesIn(grove, 'ntp')).toEqual(['grove', 'north', 'own']);
    const before = grove.payload;
    grove.change(edit({ unset: [{ name: 'ntp' }, { name: 'ntp', on: other.fingerprint }] }));
    expect(valuesIn(grove, 'ntp')).toEqual([null, 'north', 'north']);
    expect(concernedMembers(before, grove.payload)).toEqual(fingerprints([leader, other]).sort());
    expect(
      grove.change(edit({ groups: [group('NORTH', member)], set: [text('ntp', 'north', 'north')] })),
    ).toBe('unchanged');
  });

  // g[verify levels.fields]
  it('leave no field in the payload once they are unused', () => {
    const grove = north();
    const unset = [{ name: 'ntp' }, { name: 'ntp', on: 'north' }, { name: 'ntp', on: other.fingerprint }];
    grove.change(edit({ unset, dropGroups: ['north'] }));
    expect(toJson({ ...grove.payload, seq: start.seq, created_at: start.created_at })).toEqual(toJson(start));
  });

  // g[verify levels.fields]
  it.each<[string, { [field: string]: Json }, string]>([
    ['a position outside the members', { groups: [{ name: 'north', members: [3] }] }, 'field groups'],
    ['a position twice', { groups: [{ name: 'north', members: [1, 1] }] }, 'field groups'],
    ['groups as a map', { groups: { north: [] } }, 'field groups'],
    ['a value without a level', { values: [text('ntp', 'x')] }, 'field values'],
    [
      'a secret without readers',
      { values: [{ ...secret('key', 'north'), seq: 1, value: '' }] },
      'field values',
    ],
    ['a newer kind', { values: [{ ...text('ntp', 'x', 'north'), kind: 'list' }] }, 'kind list'],
    ['a newer field', { groups: [{ name: 'north', members: [], colour: 1 }] }, 'field colour of groups'],
    ['a trial without members', { trial: { id: 1 } }, 'field trial'],
  ])('are an unknown part of an accepted payload with %s', (_, fields, part) => {
    const json = { ...toJson(start), ...fields };
    expect([payloadView(json).params, unknownParts(json)]).toEqual([start.params, [part]]);
  });

  // g[verify levels.one-value] g[verify levels.group-names]
  it.each<[string, Change, string]>([
    [
      'two groups that set one param',
      edit({ groups: [group('east', member, other)], set: [text('ntp', 'e', 'east')] }),
      'node-2 would get ntp from two groups, east and north',
    ],
    [
      'a second kind',
      edit({ set: [{ ...text('ntp', 'a@example.org', 'north'), kind: 'email' }] }),
      'one kind on all levels',
    ],
    ['a value on an unknown group', edit({ set: [text('ntp', 'x', 'south')] }), 'no group south'],
    ['a value on a stranger', edit({ set: [text('ntp', 'x', late.fingerprint)] }), 'no member has'],
    ['dropping a group with values', edit({ dropGroups: ['north'] }), 'still has a value of ntp'],
    ['a group named like a member', edit({ groups: [group('Node-2')] }), 'both a group and a member'],
    [
      'a member named like a group',
      { kind: 'rename', fp: member.fingerprint, label: 'North' },
      'both a group and a member',
    ],
    ['a group named by a number', edit({ groups: [group('2')] }), 'would be read as a number'],
    ['a comma in a group’s name', edit({ groups: [group('a,b')] }), 'has a comma'],
    [
      'readers for a group’s secret',
      edit({ secrets: [{ ...secret('key', 'north'), for: null }] }),
      'leave out --for',
    ],
  ])('refuse %s', (_, change, message) => {
    expect(north().change(change, 'hunter2')).toContain(message);
  });

  // g[verify levels.one-value]
  it('let a member with its own value be in two groups, and enrol no machine into both', () => {
    const grove = north();
    expect(grove.change(edit({ groups: [group('east', other)], set: [text('ntp', 'east', 'east')] }))).toBe(
      'published',
    );
    expect(grove.change(edit({ unset: [{ name: 'ntp', on: other.fingerprint }] }))).toContain(
      'node-3 would get',
    );
    const newcomer = { fp: late.fingerprint, wanted: 'east', isNumbered: false };
    expect(grove.change({ kind: 'enrol', newcomers: [{ ...newcomer, groups: ['east', 'north'] }] })).toBe(
      'unchanged',
    );
    grove.change({ kind: 'enrol', newcomers: [{ ...newcomer, groups: ['east'] }] });
    expect(grove.payload.members).toContainEqual({ fp: late.fingerprint, label: 'east-2' });
    expect(grove.valueOf('ntp', late)).toBe('east');
  });

  // g[verify levels.replacement] g[verify levels.removal]
  it('go to the machine that replaces a member, and end with a removal', () => {
    const grove = north();
    grove.change(
      edit({ secrets: [secret('key', other.fingerprint)], set: [text('zone', 'n', 'north')] }),
      'hunter2',
    );
    grove.change({ kind: 'rename', fp: other.fingerprint, label: 'clinic' });
    grove.change({ kind: 'invite', member: { fp: late.fingerprint, label: 'clinic' }, replace: true });
    expect(['ntp', 'zone', 'key'].map((name) => grove.valueOf(name, late))).toEqual(['own', 'n', 'hunter2']);
    expect(JSON.stringify(grove.payload)).not.toContain(other.fingerprint);
    grove.change({ kind: 'revoke', fp: late.fingerprint });
    expect(JSON.stringify(grove.payload)).not.toContain(late.fingerprint);
    expect(grove.valueOf('ntp', member)).toBe('north');
  });

  // g[verify levels.readable-by-releases]
  it('fit for 2,000 members in 20 groups, and are refused before a member’s reader would refuse the line', () => {
    const strangers = Array.from({ length: 1_999 }, (_, index) => String(index).padStart(64, '0'));
    const members = [...strangers, leader.fingerprint]
      .sort()
      .map((fp, index) => ({ fp, label: `clinic-${index}` }));
    const draftWith = (groupsEach: number) => {
      const names = Array.from({ length: 20 }, (_, index) => `region-${index}`);
      const groups = names.map((name, at) => ({
        name,
        add: strangers.filter((_, index) => (index + at) % 20 < groupsEach),
        remove: [],
      }));
      const set =
        groupsEach > 1
          ? []
          : names.flatMap((name) =>
              Array.from({ length: 10 }, (_, index) => text(`setting-${index}`, 'time.example.org', name)),
            );
      return draftPayload({ ...start, members }, edit({ groups, set }), {
        now: noon,
        limits: roomy(groupsEach),
      });
    };
    const roomy = (groupsEach: number) => ({
      ...payloadLimits,
      ...(groupsEach > 1 ? { payloadBytesLeaderMax: 400_000 } : {}),
    });
    const fitting = draftWith(1);
    if (!fitting.ok || fitting.value.unchanged) throw new Error('the groups fit');
    expect(parseMessage(lineOf(fitting.value.json)).ok).toBe(true);
    expect(draftWith(7)).toMatchObject({
      ok: false,
      reason: { message: expect.stringContaining('JSON values') },
    });
  });
});

function lineOf(payload: { readonly [key: string]: Json }): Uint8Array {
  return encodeVersionLine(canonicalBytes(payload), 'ab'.repeat(64), leader.publicKey);
}

it('the level fields are built in canonical order, which keeps a large payload from the slow printer', () => {
  const grove = north();
  grove.change(edit({ secrets: [secret('key', 'north')] }), 'hunter2');
  grove.change(
    edit({ secrets: [secret('key', 'north')], unset: [{ name: 'ntp', on: 'north' }], tryOn: on(member) }),
    'new',
  );
  grove.change(step(grove, 'ask'));
  const json = toJson(grove.payload);
  expect(JSON.stringify(json)).toBe(new TextDecoder().decode(canonicalBytes(json)));
});

it('a change with a wrong value and a missing param is refused for the value, as in version 0.1.0', () => {
  const change: Change = { kind: 'params', set: [text('motto', 'two\nlines')], unset: ['zone'] };
  expect(new Grove().change(change)).toContain('has a line break');
});

describe('a change that cannot fit', () => {
  it('enrols no machine whose group would be one too many with those of its batch', () => {
    const grove = north();
    grove.change(
      edit({ groups: Array.from({ length: groupsMax - 2 }, (_, index) => group(`site-${index}`)) }),
    );
    const newcomers = ['a', 'b'].map((digit) => ({
      ...{ fp: digit.repeat(64), wanted: `till-${digit}`, isNumbered: false },
      groups: [`shop-${digit}`],
    }));
    expect(grove.change({ kind: 'enrol', newcomers })).toBe('published');
    expect([grove.payload.members.length, grove.valueOf('ntp', member)]).toEqual([4, 'north']);
  });

  // g[verify levels.secret-readers]
  it.each([
    ['one secret for 1,400 members', 1_400, 1],
    ['1,400 secrets', 1, 1_400],
  ])('is refused before the keys of %s are wrapped', (_, readers, count) => {
    const grove = new Grove();
    const added = Array.from({ length: readers }, (_entry, index) => index.toString(16).padStart(64, '0'));
    const members = [...added.map((fp, index) => ({ fp, label: `till-${index}` })), ...start.members];
    const current = { ...start, members, groups: [{ name: 'all', members: added }] };
    const secrets = Array.from({ length: count }, (_entry, index) => secret(`key-${index}`, 'all'));
    const { randomBytes } = grove.sealer(leader);
    let draws = 0;
    const sealer = {
      own: leader,
      keyOf: (fp: string) => (fp === leader.fingerprint ? leader : member).publicKey,
      randomBytes: (length: number) => {
        draws += 1;
        if (draws > 10) throw new Error('keys are being wrapped');
        return randomBytes(length);
      },
    };
    const options = { now: noon, sealer, secretValues: secrets.map(() => 'hunter2') };
    expect(draftPayload(current, edit({ secrets }), options)).toMatchObject({
      reason: { code: 'requirements_invalid', message: expect.stringContaining('at most') },
    });
  });
});

describe('a secret of a group', () => {
  // g[verify levels.secret-readers]
  it('is wrapped for the group’s members and for whoever may lead, as these change', () => {
    const grove = new Grove();
    const change = edit({ groups: [group('north', member)], secrets: [secret('key', 'north')] });
    expect([grove.change(change, 'hunter2'), grove.change(change, 'hunter2')]).toEqual([
      'published',
      'unchanged',
    ]);
    expect(readersIn(grove)).toEqual([fingerprints([leader, member]).sort()]);
    grove.change({ kind: 'standby', add: true, fp: other.fingerprint });
    grove.change(edit({ groups: [leaving('north', member)] }));
    expect(readersIn(grove)).toEqual([fingerprints([leader, other]).sort()]);
    grove.change({ kind: 'take-over' }, [], other);
    grove.change(edit({ groups: [group('north', member)] }), [], other);
    expect(grove.valueOf('key', member)).toBe('hunter2');
  });

  // g[verify levels.secret-readers]
  it.each<[string, Change]>([
    ['leaves the group', edit({ groups: [leaving('north', member)] })],
    ['is revoked', { kind: 'revoke', fp: member.fingerprint }],
  ])('is no longer wrapped for a member that %s some versions later', (_how, change) => {
    const grove = new Grove();
    const groups = [group('north', member, other)];
    grove.change(edit({ groups, secrets: [secret('key', 'north')] }), 'hunter2');
    grove.change(edit({ set: [text('ntp', 'unrelated')] }));
    expect(grove.change(change)).toBe('published');
    expect(readersIn(grove)).toEqual([fingerprints([leader, other]).sort()]);
  });

  // g[verify levels.no-lower-level] g[verify levels.secret-readers]
  it('gives a member no value until its key is known, and the key’s room is counted', () => {
    const grove = new Grove();
    grove.set('key', 'of the grove');
    grove.known = [leader];
    grove.change(
      edit({ groups: [group('north', member)], secrets: [secret('key', 'north')] }),
      'of the north',
    );
    expect(valuesIn(grove, 'key')).toEqual(['of the grove', isAwaited, 'of the grove']);
    expect([awaitedReaders(grove.payload), [...membersAwaitingKeys(grove.payload)]]).toEqual([
      [member.fingerprint],
      [member.fingerprint],
    ]);
    const counted = countedBytes(grove.payload);
    expect(grove.change({ kind: 'share-keys' })).toBe('unchanged');
    grove.known = everybody;
    grove.change({ kind: 'share-keys' });
    expect([grove.valueOf('key', member), countedBytes(grove.payload)]).toEqual(['of the north', counted]);
  });

  // g[verify levels.carried]
  it('is sealed anew for a grove that is founded again, and keeps its place if the founder cannot open it', () => {
    const grove = north();
    grove.change(
      edit({ secrets: [secret('key'), secret('key', 'north'), secret('key', other.fingerprint)] }),
      ['grove', 'north', 'own'],
    );
    const next = {
      groveId: '0a0a0a0a-0000-4000-8000-000000000001',
      leader_fp: member.fingerprint,
      lost: [grove.payload.leader_fp],
    };
    const { values, toSet } = atOnce(carryValuesInSteps(grove.payload, next, grove.sealer(member)));
    grove.payload = { ...grove.payload, grove_id: next.groveId, leader_fp: next.leader_fp, values };
    expect(valuesIn(grove, 'key', [member, other])).toEqual(['north', isAwaited]);
    expect(toSet).toMatchObject([{ name: 'key', on: other.fingerprint }]);
    expect(readersIn(grove).flat()).not.toContain(leader.fingerprint);
  });
});

describe('a trial', () => {
  // g[verify levels.trial-values] g[verify levels.trial-steps]
  it.each([
    ['promote', ['new', 'new', 'own']],
    ['abort', ['grove', 'north', 'own']],
  ] as const)('gives only its members the pending change, until the step %s', (name, values) => {
    const grove = north();
    const pending = { set: [text('ntp', 'new')], unset: [{ name: 'ntp', on: 'north' }] };
    expect(grove.change(edit({ ...pending, tryOn: on(member, other) }))).toBe('published');
    expect(valuesIn(grove, 'ntp')).toEqual(['grove', 'new', 'own']);
    expect(everybody.map(({ fingerprint }) => triedNames(grove.payload, fingerprint))).toEqual([
      [],
      ['ntp'],
      [],
    ]);
    const ending = step(grove, name);
    grove.change(ending);
    expect([valuesIn(grove, 'ntp'), grove.payload.trial]).toEqual([values, undefined]);
    expect(grove.change(ending)).toContain('is not running');
  });

  // g[verify levels.secret-readers] g[verify levels.trial-steps]
  it.each([
    ['every member', null, 'new'],
    ['named readers', [member], expect.stringContaining('for other members')],
  ])('seals a secret for its members alone, and for %s once promoted', (_, readers, ofOther) => {
    const grove = new Grove();
    grove.set('key', 'old', readers);
    grove.change(edit({ secrets: [secret('key')], tryOn: on(member) }), 'new');
    expect(valuesIn(grove, 'key', [leader, member])).toEqual(['old', 'new']);
    expect(readersIn(grove)).toEqual([fingerprints([leader, member]).sort()]);
    expect(parseMessage(lineOf(toJson(grove.payload))).ok).toBe(true);
    const tried = grove.payload;
    grove.change(step(grove, 'promote'));
    expect(valuesIn(grove, 'key')).toEqual(['new', 'new', ofOther]);
    expect(concernedMembers(tried, grove.payload)).not.toContain(member.fingerprint);
  });

  // g[verify levels.trial-begins]
  it.each<[string, Omit<SettingsChange, 'kind'>, string]>([
    ['a change that its members do not get', { set: [text('ntp', 'new')] }, 'no member of the trial'],
    [
      'a change of groups',
      { groups: [group('east', member)], set: [text('zone', 'e', 'east')] },
      'values only',
    ],
    ['a change that would be refused', { unset: [{ name: 'zone' }] }, 'has no param zone'],
    ['no change', { set: [text('ntp', 'grove')] }, 'unchanged'],
  ])('does not begin with %s', (_, fields, message) => {
    expect(north().change(edit({ ...fields, tryOn: on(member) }))).toContain(message);
  });

  // g[verify levels.trial-steps]
  it.each([undefined, 'north'])(
    'that puts a plain value in the place of a secret is promoted (on %s)',
    (level) => {
      const grove = north();
      const { kind: _kind, ...place } = secret('key', level);
      grove.change(edit({ secrets: [secret('key', level)] }), 'hunter2');
      grove.change(edit({ unset: [place], set: [text('key', 'open', level)], tryOn: on(member) }));
      expect(grove.change(step(grove, 'promote'))).toBe('published');
      expect(valuesIn(grove, 'key', [member, other])).toEqual(['open', 'open']);
    },
  );

  // g[verify trial.overtaken]
  describe('that is displaced', () => {
    function overtakenBy(newer = text('motto', 'new')) {
      const grove = north();
      const groups = [group('east', leader), group('west', member)];
      grove.change(edit({ groups, set: [text('zone', 'e', 'east')] }));
      grove.change(edit({ set: [text('zone', 'n', 'north')], tryOn: on(member) }));
      const waiting = { id: grove.payload.seq, is: 'displaced' } as const;
      const said = grove.change(edit({ set: [newer], tryOn: on(member), aborts: waiting.id, waiting }));
      return { grove, said, advice: `trial abort --id ${waiting.id}` };
    }

    it('refuses a new member that would keep the newer trial from ending', () => {
      const { grove, advice } = overtakenBy();
      expect(newcomerProblem(grove.payload, ['east', 'north'])?.reason.message).toContain(advice);
    });

    it('refuses a newer trial whose promotion would spoil it', () => {
      const { said, advice } = overtakenBy(text('zone', 'w', 'west'));
      expect(said).toContain(advice);
    });

    it('is an unknown part if this program cannot read all of it', () => {
      const json = toJson(overtakenBy().grove.payload);
      const after = json.after as { displaced: { [field: string]: Json } };
      const partsWith = (fields: typeof after.displaced) =>
        unknownParts({ ...json, after: { ...after, displaced: { ...after.displaced, ...fields } } });
      expect([partsWith({}), partsWith({ members: [9] }), partsWith({ colour: 1 })]).toEqual([
        [],
        ['field displaced'],
        ['field colour of displaced'],
      ]);
    });
  });

  // g[verify levels.under-trial] g[verify levels.one-value] g[verify levels.removal]
  it('refuses what would spoil it, lets other changes go on, and counts its revoked members until it is resumed', () => {
    const grove = north();
    grove.change(edit({ groups: [group('east', leader)], set: [text('zone', 'e', 'east')] }));
    grove.change(edit({ set: [text('zone', 'n', 'north')], tryOn: on(member, other) }));
    expect(grove.change(edit({ set: [text('zone', 'g')] }))).toBe('published');
    expect(grove.change(edit({ set: [text('zone', 'g', 'north')] }))).toContain('trial abort');
    expect(grove.change(edit({ set: [text('ntp', 'x', 'north')], tryOn: on(member) }))).toContain(
      'another trial',
    );
    expect(grove.change(edit({ groups: [group('east', member)] }))).toContain('could no longer be promoted');
    expect(grove.change(edit({ set: [text('ntp', 'x')] }))).toBe('published');
    grove.change(step(grove, 'ask'));
    grove.change({ kind: 'revoke', fp: other.fingerprint });
    expect(grove.payload.trial).toMatchObject({
      members: [member.fingerprint],
      removed: 1,
      asked: grove.payload.seq - 1,
    });
    grove.change(step(grove, 'resume'));
    const { since, asked, removed } = grove.payload.trial ?? {};
    expect([since, asked, removed]).toEqual([grove.payload.seq, undefined, undefined]);
  });
});

// g[verify levels.history]
it('history names groups, levels and the steps of a trial', () => {
  const grove = new Grove();
  const changesOf = (change: Change) => {
    const before = grove.payload;
    grove.change(change, 'hunter2');
    return listChanges(diffPayloads(before, grove.payload));
  };
  const named = { fingerprint: member.fingerprint, label: 'node-2' };
  const set = { change: 'param-set', name: 'ntp', kind: 'text' };
  expect(
    changesOf(
      edit({
        groups: [group('north', member)],
        set: [text('ntp', 'a', 'north')],
        secrets: [secret('key', member.fingerprint)],
      }),
    ),
  ).toEqual([
    { change: 'group-added', group: 'north' },
    { change: 'group-joined', group: 'north', ...named },
    { change: 'param-set', name: 'key', kind: 'password', old_value: null, new_value: null, member: named },
    { ...set, old_value: null, new_value: 'a', group: 'north' },
  ]);
  const trying = edit({ set: [text('ntp', 'b', 'north')], tryOn: on(member) });
  const changed = { ...set, old_value: 'a', new_value: 'b', group: 'north' };
  const of = (change: string) => ({ change, trial: expect.any(Number), members: [named] });
  expect(changesOf(trying)).toEqual([of('trial-started'), { ...changed, tried: true }]);
  expect(changesOf(step(grove, 'abort'))).toEqual([of('trial-aborted')]);
  changesOf(trying);
  expect(changesOf(step(grove, 'ask'))).toEqual([of('trial-asked')]);
  expect(changesOf(step(grove, 'resume'))).toEqual([of('trial-resumed')]);
  expect(changesOf(step(grove, 'promote'))).toEqual([changed, of('trial-promoted')]);
});
