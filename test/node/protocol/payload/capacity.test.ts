/** The room in a version and its limit, with the reference fleet as drafts. */
import { createHash } from 'node:crypto';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { readCanonicalObject } from '../../../../src/node/protocol/encoding/read-canonical.ts';
import {
  applySplices,
  canonicalBytes,
  capacityBytesMax,
  countedBytes,
  diffCanonical,
  encodeRoster,
  encodeVersionLine,
  joinBytes,
  LineSplitter,
  limitsOf,
  lineBytesMax,
  parseMessage,
  patchedPayload,
  payloadBytesLeaderMax,
  payloadBytesMax,
  provenCapacity,
  reservedBytes,
  roomOf,
  roomUseOf,
  signRoster,
  toJson,
  unknownParts,
  utf8Bytes,
  validatePayload,
} from '../../../../src/node/protocol/index.ts';
import type { Change, Payload, Splice } from '../../../../src/node/protocol/types.ts';
import { sharedSettings, siteSettings } from '../../../../src/simulation/reference-fleet.ts';
import { Grove, late, leader, member, other } from '../drafted-grove.ts';

const raised = 4 * 1_048_576;
const capacity = (bytes: number): Change => ({ kind: 'capacity', bytes });
const filler = (name: string, length: number): Change => ({
  kind: 'params',
  set: [{ name, kind: 'text', value: 'x'.repeat(length) }],
  unset: [],
});

function fleet(bytes = payloadBytesLeaderMax): Grove {
  const grove = new Grove();
  const { change, secretValues } = sharedSettings(leader);
  grove.change(capacity(bytes));
  grove.change(change, secretValues);
  return grove;
}

/** `published`, or the message of the refusal. */
function addSites(grove: Grove, count: number): string {
  const first = grove.payload.members.length;
  const sites = Array.from({ length: count }, (_, index) =>
    createHash('sha256')
      .update(`${first + index}`)
      .digest('hex'),
  );
  const enrolled = grove.change({
    kind: 'enrol',
    newcomers: sites.map((fp) => ({ fp, wanted: 'site', isNumbered: true })),
  });
  const { change, secretValues } = siteSettings(sites, first);
  return enrolled === 'published' ? grove.change(change, secretValues) : enrolled;
}

function copyOf({ payload }: Grove): Grove {
  return Object.assign(new Grove(), { payload });
}

describe('at the default capacity', () => {
  // g[verify payload.room] g[verify capacity.shown]
  it('warns while a standby, a trial and a hand-over still fit, and says how many sites do', () => {
    const grove = fleet();
    while (!roomOf(grove.payload).is_low) expect(addSites(grove, 5)).toBe('published');
    expect(grove.payload.members.length).toBeGreaterThan(90);

    const warned = copyOf(grove);
    const set = warned.payload.params
      .filter(({ name }) => name === 'app-backup')
      .map((app) => ({ ...app, value: `# next\n${app.value}` }));
    const changes: Change[] = [
      { kind: 'standby', add: true, fp: member.fingerprint, recoveryKey: late.publicKey },
      { kind: 'settings', set, tryOn: { members: [member.fingerprint], bakeSeconds: 0, promotes: false } },
      { kind: 'hand-over', fp: other.fingerprint },
    ];
    for (const change of changes) expect(warned.change(change)).toBe('published');

    const { members_left, parts, largest_params, bytes_used } = roomUseOf(grove.payload);
    expect(bytes_used).toBe(canonicalBytes(toJson(grove.payload)).length + reservedBytes(grove.payload));
    expect([parts[0]?.name, largest_params[0]?.name]).toEqual(['member-secrets', 'vpn-key']);
    expect(parts.find(({ name }) => name === 'other')?.bytes).toBeLessThan(300);
    expect(addSites(grove, members_left - 2)).toBe('published');
    expect(addSites(grove, 4)).toMatch(/at most 245760 are allowed.*`capacity --max 4MiB`/);
  });

  // g[verify payload.removal-fits]
  it('lets a hand-over use the headroom of a full grove', () => {
    const grove = fleet();
    addSites(grove, 20);
    for (const name of ['one', 'two', 'three'])
      grove.change(filler(name, Math.min(65_000, roomOf(grove.payload).bytes_left - 100)));
    const next = { fp: member.fingerprint, recoveryKey: late.publicKey };
    expect(grove.change({ kind: 'standby', add: true, ...next })).toContain('capacity --max');
    expect(grove.change({ kind: 'hand-over', ...next })).toBe('published');
    expect(countedBytes(grove.payload)).toBeGreaterThan(payloadBytesLeaderMax);
  });

  // g[verify payload.removal-fits]
  it('lets a hand-over grow to the last byte that released members read, and names the way out beyond it', () => {
    const grove = fleet();
    const secrets = Array.from({ length: 100 }, (_, index) => ({
      name: `key-${index}`,
      kind: 'password' as const,
      on: other.fingerprint,
    }));
    grove.change(
      { kind: 'settings', secrets },
      secrets.map(({ name }) => name),
    );
    for (const name of ['one', 'two']) grove.change(filler(name, 50_000));
    const handOver = (length: number) => {
      const full = copyOf(grove);
      expect(full.change(filler('rest', length))).toBe('published');
      const said = full.change({ kind: 'hand-over', fp: member.fingerprint, recoveryKey: late.publicKey });
      return { full, said, bytes: canonicalBytes(toJson(full.payload)).length };
    };
    const length = payloadBytesMax - handOver(0).bytes;
    const { full, ...last } = handOver(length);
    expect(last).toEqual({ said: 'published', bytes: payloadBytesMax });
    expect(full.change({ kind: 'take-over' }, [], member)).toBe('published');
    expect(handOver(length + 1).said).toContain('capacity --max');
  });
});

describe('a raised capacity', () => {
  const names = ['one', 'two', 'three', 'four', 'five'];
  function large(): Grove {
    const grove = fleet(raised);
    for (const name of names) expect(grove.change(filler(name, 65_000))).toBe('published');
    return grove;
  }

  // g[verify capacity.lowered] g[verify capacity.field]
  it('is lowered only when the version fits, and leaves no field behind', () => {
    const grove = large();
    expect(grove.change(capacity(raised))).toBe('unchanged');
    expect(grove.change(capacity(capacityBytesMax + 1))).toContain('from 240KiB to 8MiB');
    expect(grove.change(capacity(payloadBytesLeaderMax))).toContain('do not fit into 245760');
    expect(unknownParts({ ...toJson(grove.payload), capacity: { bytes: 1 } })).toEqual(['field capacity']);
    grove.change({ kind: 'params', set: [], unset: names });
    expect(grove.change(capacity(payloadBytesLeaderMax))).toBe('published');
    expect(toJson(grove.payload)).not.toHaveProperty('capacity');
  });

  // g[verify capacity.bounds]
  it('bounds the payload that has it', () => {
    const json = toJson(fleet(raised).payload);
    const isValid = (bytes: number) =>
      validatePayload(json, { groveId: null, leaderFingerprint: leader.fingerprint, canonicalBytes: bytes })
        .ok;
    expect([isValid(1.25 * raised), isValid(1.25 * raised + 1)]).toEqual([true, false]);
  });

  // g[verify capacity.lines]
  it.each([
    ['a member that names it', capacityBytesMax, raised, limitsOf(raised).lineBytesMax],
    ['a member that names none', raised, undefined, lineBytesMax],
    ['a member that names too much', raised, capacityBytesMax + 1, lineBytesMax],
    ['a member that names more than is proven', raised, capacityBytesMax, limitsOf(raised).lineBytesMax],
    ['a stranger that names it', undefined, raised, lineBytesMax],
  ])('bounds the line of %s', (_, proven, named, bytesMax) => {
    const head = encodeVersionLine(utf8Bytes('{}'), '0'.repeat(128), undefined, named);
    const splitter = new LineSplitter(() => proven);
    expect(splitter.push(joinBytes([head, new Uint8Array(5_000)])).refusal).toBeNull();
    expect(splitter.push(new Uint8Array(bytesMax - splitter.pendingBytes)).refusal).toBeNull();
    expect(splitter.push(new Uint8Array(1)).refusal?.code).toBe('line_too_long');
  });

  // g[verify capacity.roster]
  it('has a roster that proves it only with a leader’s signature, for a present or later member', () => {
    const grove = fleet(raised);
    const current = grove.payload;
    const proves = (shown: Payload, signer = leader, fingerprint = late.fingerprint, own = current) => {
      const read = parseMessage(encodeRoster(shown, signer.publicKey) ?? new Uint8Array());
      return (
        read.ok &&
        read.value.type === 'roster' &&
        provenCapacity(read.value, fingerprint, own, leader.verify) === shown.capacity?.bytes
      );
    };
    const selfSigned = (shown: Payload) => ({
      ...shown,
      capacity: { bytes: raised, roster: signRoster(shown, late) },
    });
    grove.change({ kind: 'invite', member: { fp: late.fingerprint, label: 'hub' } });
    const invited = grove.payload;
    grove.change({ kind: 'hand-over', fp: member.fingerprint, recoveryKey: other.publicKey });
    expect(grove.change({ kind: 'take-over' }, [], member)).toBe('published');
    expect([proves(invited), proves(grove.payload, member)]).toEqual([true, true]);

    expect(proves(invited, leader, 'f'.repeat(64))).toBe(false);
    expect(proves({ ...invited, capacity: { roster: '', ...invited.capacity, bytes: 2 * raised } })).toBe(
      false,
    );
    expect(proves(invited, leader, late.fingerprint, grove.payload)).toBe(true);
    expect(proves(invited, leader, late.fingerprint, { ...grove.payload, members: current.members })).toBe(
      false,
    );
    expect(proves({ ...invited, seq: 99 })).toBe(false);
    for (const forged of [
      invited,
      grove.payload,
      { ...invited, terms: [{ leader_key: late.publicKey }] as const },
    ])
      expect(proves(selfSigned(forged), late)).toBe(false);
  });
});

describe('the next version', () => {
  it('shares every value that did not change, drafted or patched', () => {
    const grove = fleet();
    addSites(grove, 5);
    const before = grove.payload;
    const on = before.values?.[2]?.on ?? '';
    grove.change({ kind: 'settings', set: [{ name: 'site-name', kind: 'text', value: 'ōtautahi', on }] });
    const payload = toJson(before);
    const [canonical, next] = [canonicalBytes(payload), canonicalBytes(toJson(grove.payload))];
    const patched = patchedPayload({ payload, canonical }, diffCanonical(canonical, next), next);
    const earlier = new Set<unknown>(before.values);
    for (const values of [grove.payload.values, patched?.values] as unknown[][])
      expect(values.filter((value) => !earlier.has(value))).toMatchObject([{ value: 'ōtautahi' }]);
  });

  // g[verify payload.patch]
  it('is what its bytes say, wherever splices cut a list', async () => {
    const payload = { a: [1, 22, 'é', [3], 4, { b: 5 }], c: [] };
    const canonical = canonicalBytes(payload);
    const step = fc.tuple(
      fc.nat(16),
      fc.nat(3),
      fc.constantFrom('', '', '7', ',', ',7', '7,', '"', '[', ']', '],"b":['),
    );
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 3 }), (steps) => {
        let end = 0;
        const splices = steps.map(([gap, removed, text]): Splice => {
          end += gap + removed;
          return [end - removed, removed, text];
        });
        const next = applySplices(canonical, splices);
        if (next !== null)
          expect(patchedPayload({ payload, canonical }, splices, next)).toEqual(readCanonicalObject(next));
      }),
      { numRuns: 10_000 },
    );
  });
});
