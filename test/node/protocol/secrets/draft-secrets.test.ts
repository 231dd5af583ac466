import { describe, expect, it } from 'vitest';
import {
  canonicalBytes,
  carrySecrets,
  draftPayload,
  exposuresOf,
  groveKeyOf,
  openSecret,
  type Payload,
  payloadBytesLeaderMax,
  readersOf,
  roomOf,
  type SecretSealer,
  toJson,
} from '../../../../src/node/protocol/index.ts';
import type { Change } from '../../../../src/node/protocol/types.ts';
import { Grove, late, leader, member, other, type Signer, signers, start } from '../drafted-grove.ts';
import { noon } from '../fixtures.ts';

describe('a secret for every member', () => {
  // g[verify secret.open] g[verify secret.entries]
  it('opens for each member, and for nobody else', () => {
    const grove = new Grove();
    expect(grove.set('smtp-password', 'hunter2\n')).toBe('published');
    expect([leader, member, other].map((signer) => grove.read('smtp-password', signer))).toEqual([
      'hunter2',
      'hunter2',
      'hunter2',
    ]);
    expect(grove.read('smtp-password', late)).toContain('has not received yet');
    expect(JSON.stringify(grove.payload)).not.toContain('hunter2');
    expect(grove.set('smtp-password', 'hunter2')).toBe('unchanged');
    expect(grove.set('smtp-password', 'hunter3')).toBe('published');
    expect(grove.read('smtp-password', member)).toBe('hunter3');
  });

  // g[verify secret.keys]
  it('opens for a new member as soon as its key is known, without being sealed again', () => {
    const grove = new Grove();
    grove.known = [leader, member];
    grove.set('smtp-password', 'hunter2');
    expect(grove.read('smtp-password', other)).toContain('has not received yet');
    expect(grove.change({ kind: 'share-keys' })).toBe('unchanged');
    const before = [
      grove.sealed('smtp-password'),
      groveKeyOf(grove.payload)?.keys.filter((key) => key !== null),
    ];
    grove.known = signers;
    expect(grove.change({ kind: 'share-keys' })).toBe('published');
    expect(grove.read('smtp-password', other)).toBe('hunter2');
    expect(grove.sealed('smtp-password')).toEqual(before[0]);
    expect(groveKeyOf(grove.payload)?.keys).toEqual(expect.arrayContaining(before[1] as unknown[]));
    grove.change({ kind: 'invite', member: { fp: late.fingerprint, label: 'late' } });
    expect(signers.map((signer) => grove.read('smtp-password', signer))).toEqual(Array(4).fill('hunter2'));
  });

  // g[verify secret.revoked]
  it('is sealed with a new key when a member is removed, and keeps its value and its number', () => {
    const grove = new Grove();
    grove.set('smtp-password', 'hunter2');
    const [before, keys] = [grove.sealed('smtp-password'), groveKeyOf(grove.payload)];
    grove.change({ kind: 'revoke', fp: other.fingerprint });
    expect([leader, member].map((signer) => grove.read('smtp-password', signer))).toEqual([
      'hunter2',
      'hunter2',
    ]);
    const after = grove.sealed('smtp-password');
    expect(after).toMatchObject({ seq: before?.seq });
    expect(after?.value).not.toBe(before?.value);
    // The removed member still has its old wrapped key. The old key does not decrypt the new value.
    const kept = { ...grove.payload, members: start.members, secrets: [keys, after] } as Payload;
    const opened = openSecret(kept, 'smtp-password', other);
    expect(opened).toMatchObject({ ok: false, reason: expect.stringContaining('does not open') });
  });
});

describe('a secret for some members', () => {
  // g[verify secret.for]
  it('opens for them and for the leader and the standbys', () => {
    const grove = new Grove();
    expect(grove.set('db-token', 'abc', [member])).toBe('published');
    expect([leader, member].map((signer) => grove.read('db-token', signer))).toEqual(['abc', 'abc']);
    expect(grove.read('db-token', other)).toContain('for other members');
    expect(grove.set('db-token', 'abc', [member])).toBe('unchanged');
    grove.change({ kind: 'standby', add: true, fp: other.fingerprint });
    expect(grove.read('db-token', other)).toBe('abc');
    grove.change({ kind: 'revoke', fp: member.fingerprint });
    expect(grove.sealed('db-token')?.for?.map(({ fp }) => fp)).not.toContain(member.fingerprint);
    expect(grove.read('db-token', leader)).toBe('abc');
  });

  // g[verify secret.for]
  it('is refused for a member whose key is not known, by name', () => {
    const grove = new Grove();
    grove.known = [leader];
    expect(grove.set('db-token', 'abc', [member])).toContain('the key of node-2 is not known yet');
    expect(grove.payload).toBe(start);
  });
});

describe('secrets and params', () => {
  // g[verify secret.names]
  it('share their names', () => {
    const grove = new Grove();
    const plain: Change = {
      kind: 'params',
      set: [{ name: 'greeting', kind: 'text', value: 'x' }],
      unset: [],
    };
    expect(grove.set('greeting', 'hunter2')).toBe('published');
    expect(grove.payload.params.map(({ name }) => name)).toEqual(['motd']);
    expect(grove.change(plain)).toContain('greeting is a secret');
    expect(grove.change({ kind: 'params', set: [], unset: ['greeting'] })).toBe('published');
    expect(grove.payload.secrets).toEqual([]);
    expect(grove.change(plain)).toBe('published');
  });

  // g[verify secret.lines]
  it('can have several lines, but no control characters', () => {
    const grove = new Grove();
    expect(grove.set('key', 'one\r\ntwo\n')).toBe('published');
    expect(grove.read('key', member)).toBe('one\ntwo\n');
    expect(grove.set('key', 'one\u0007')).toContain('the value of key has a control character');
  });

  it('refuse a value that is too long, and a bad name', () => {
    const grove = new Grove();
    expect(grove.set('key', 'x'.repeat(70_000))).toContain('more than 65536 bytes');
    expect(grove.set('-', 'x')).toContain('is not a name');
  });

  // g[verify secret.entries]
  it('stay readable after a standby takes over', () => {
    const grove = new Grove();
    grove.set('smtp-password', 'hunter2');
    grove.change({ kind: 'standby', add: true, fp: member.fingerprint });
    const secrets = grove.payload.secrets;
    const draft = draftPayload(
      grove.payload,
      { kind: 'take-over' },
      {
        now: noon,
        signer: member,
        sealer: { own: member, keyOf: () => null, randomBytes: () => new Uint8Array(32) },
      },
    );
    expect(draft).toMatchObject({ ok: true, value: { payload: { leader_fp: member.fingerprint, secrets } } });
  });
});

it('names the readers of each secret', () => {
  const grove = new Grove();
  grove.known = [leader, member];
  grove.set('smtp-password', 'hunter2');
  const secret = grove.sealed('smtp-password');
  const readers = secret === undefined ? [] : readersOf(grove.payload, secret);
  expect([...readers].sort()).toEqual([leader.fingerprint, member.fingerprint].sort());
});

describe('secrets of a grove that is founded again', () => {
  const [newGroveId, sealer] = [
    '5a1c1a3e-7d53-4f4c-8a35-0c9b5d7f3e21',
    (known: readonly Signer[], own: Signer): SecretSealer => ({
      own,
      keyOf: (fp) => known.find(({ fingerprint }) => fingerprint === fp)?.publicKey ?? null,
      randomBytes: (length) => new Uint8Array(length).fill(7),
    }),
  ];
  const carry = (grove: Grove, known: readonly Signer[]) => {
    const { secrets, toSet } = carrySecrets(
      grove.payload,
      { groveId: newGroveId, leader_fp: member.fingerprint, lost: [grove.payload.leader_fp] },
      sealer(known, member),
    );
    const payload: Payload = {
      ...grove.payload,
      grove_id: newGroveId,
      leader_fp: member.fingerprint,
      secrets,
    };
    const read = (name: string) =>
      [leader, member, other].map((signer) => {
        const opened = openSecret(payload, name, signer);
        return opened.ok ? opened.value : null;
      });
    return { read, toSet };
  };

  // g[verify secret.carried]
  it('open for their readers, but not for the lost leader', () => {
    const grove = new Grove();
    grove.set('smtp-password', 'hunter2');
    grove.set('db-token', 'abc', [member, other]);
    const { read, toSet } = carry(grove, signers);
    expect(read('smtp-password')).toEqual([null, 'hunter2', 'hunter2']);
    expect(read('db-token')).toEqual([null, 'abc', 'abc']);
    expect(toSet).toEqual([]);
  });

  // g[verify secret.carried]
  it('are named when the new leader cannot read them, or does not know the keys of all readers', () => {
    const grove = new Grove();
    grove.set('db-token', 'abc', [member, other]);
    grove.set('root-key', 'xyz', [other]);
    const { read, toSet } = carry(grove, [member]);
    expect(read('db-token')).toEqual([null, 'abc', null]);
    expect(read('root-key')).toEqual([null, null, null]);
    const both = [member.fingerprint, other.fingerprint].sort();
    expect(toSet).toEqual([
      { name: 'db-token', kind: 'password', for: both, isCarried: true },
      { name: 'root-key', kind: 'password', for: [other.fingerprint], isCarried: false },
    ]);
  });
});

describe('a node that missed the payloads before a removal', () => {
  it("rules out another member's own secret", () => {
    const grove = new Grove();
    const before = grove.payload;
    const secrets = [{ name: 'own', kind: 'password', on: member.fingerprint }] as const;
    grove.change({ kind: 'settings', secrets }, ['one']);
    grove.change({ kind: 'revoke', fp: other.fingerprint });
    expect(exposuresOf(before, grove.payload)).toMatchObject([{ couldRead: [], mayHaveRead: [] }]);
  });

  // g[verify secret.exposure-recorded]
  it('records every secret that it cannot rule out', () => {
    const grove = new Grove();
    grove.set('read', 'one', [other]);
    grove.set('not-read', 'one', [member]);
    const before = grove.payload;
    grove.set('set-meanwhile', 'one', [member]);
    grove.change({ kind: 'revoke', fp: other.fingerprint });
    grove.set('set-last', 'one');
    const exposure = { label: 'node-3', couldRead: ['read'], mayHaveRead: ['set-meanwhile'] };
    expect(exposuresOf(before, grove.payload)).toMatchObject([exposure]);
    grove.change({ kind: 'standby', add: true, fp: member.fingerprint });
    grove.change({ kind: 'standby', add: false, fp: member.fingerprint });
    expect(exposuresOf(before, grove.payload)[0]?.mayHaveRead).toContain('not-read');
  });
});

describe('a nearly full grove', () => {
  const text = (name: string, length: number) => ({ name, kind: 'text', value: 'x'.repeat(length) }) as const;
  const invite = { kind: 'invite', member: { fp: late.fingerprint, label: 'late' } } as const;
  const enrol: Change = {
    kind: 'enrol',
    newcomers: [{ fp: late.fingerprint, wanted: 'late', isNumbered: false }],
  };

  /** Fills the payload as an earlier release could, without counting keys. */
  function leaveFree(grove: Grove, bytes: number): void {
    const filled = (last: number) => ({
      ...grove.payload,
      params: [
        text('aaa', 60_000),
        text('bbb', 60_000),
        text('ccc', 60_000),
        text('ddd', last),
        text('eee', 1),
      ],
    });
    grove.payload = filled(payloadBytesLeaderMax - bytes - canonicalBytes(toJson(filled(0))).length);
  }

  // g[verify payload.keys-counted]
  it.each([invite, enrol])('counts the key of a new member that it has not heard: $kind', (change) => {
    const grove = new Grove();
    grove.known = [leader, member, other];
    grove.set('smtp-password', 'hunter2');
    leaveFree(grove, 150);
    expect(grove.change(change)).toContain('with the keys of secrets that members still have to get');
    leaveFree(grove, 200);
    expect(grove.change(change)).toBe('published');
    grove.known = signers;
    expect(grove.change({ kind: 'share-keys' })).toBe('published');
    expect(grove.read('smtp-password', late)).toBe('hunter2');
  });

  // g[verify payload.keys-counted] g[verify secret.at-admission]
  it('needs the same room for a new member, whether its keys come at once or later', () => {
    const roomTaken = (known: readonly Signer[]) => {
      const grove = new Grove();
      grove.set('smtp-password', 'hunter2');
      const groups = [{ name: 'north', add: [member.fingerprint], remove: [] }];
      grove.change(
        { kind: 'settings', groups, secrets: [{ name: 'door', kind: 'password', on: 'north' }] },
        '8',
      );
      grove.known = known;
      const newcomers = [{ fp: late.fingerprint, wanted: 'late', isNumbered: false, groups: ['north'] }];
      grove.change({ kind: 'enrol', newcomers });
      return { opens: grove.valueOf('door', late) === '8', bytes: roomOf(grove.payload).bytes_used };
    };
    const later = roomTaken([leader, member, other]);
    expect([later.opens, roomTaken(signers)]).toEqual([false, { opens: true, bytes: later.bytes }]);
  });

  // g[verify payload.keys-counted]
  it('counts the keys of all members for its first secret', () => {
    const grove = new Grove();
    grove.known = [leader];
    leaveFree(grove, 500);
    expect(grove.set('smtp-password', 'hunter2')).toContain('name the readers of the secret with --for');
    expect(grove.set('smtp-password', 'hunter2', [leader])).toBe('published');
  });

  // g[verify payload.keys-wait]
  it('gives the keys that fit, and changes values while the others wait', () => {
    const grove = new Grove();
    grove.known = [leader];
    grove.set('smtp-password', 'hunter2');
    leaveFree(grove, 150);
    grove.known = signers;
    const readers = () =>
      signers.filter((signer) => grove.read('smtp-password', signer) === 'hunter2').length;
    expect([grove.change({ kind: 'share-keys' }), readers()]).toEqual(['published', 2]);
    expect(grove.change({ kind: 'share-keys' })).toBe('unchanged');
    expect(grove.change({ kind: 'params', set: [{ ...text('eee', 1), value: 'y' }], unset: [] })).toBe(
      'published',
    );
    expect([grove.change({ kind: 'params', set: [], unset: ['aaa'] }), readers()]).toEqual(['published', 3]);
  });

  // g[verify payload.removal-fits]
  it('removes a member although the payload grows by it', () => {
    const grove = new Grove();
    grove.known = [leader];
    grove.set('db-token', 'one', [leader]);
    grove.change({ kind: 'standby', add: true, fp: member.fingerprint });
    leaveFree(grove, 0);
    // The standby's key for the secret comes with the next payload.
    grove.known = signers;
    expect(grove.change({ kind: 'revoke', fp: other.fingerprint })).toBe('published');
    expect(canonicalBytes(toJson(grove.payload)).length).toBeGreaterThan(payloadBytesLeaderMax);
  });
});
