/**
 * One property for the parsers of our own: a valid input that was damaged gives a value or a typed refusal,
 * and never a throw or a hang. A new parser gets a row in `parsers`.
 */
import { createHash } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import { createContext, Script } from 'node:vm';
import { gunzipSync, gzipSync } from 'node:zlib';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { streamed, unpackArchive, verifyArchive, writeArchive } from '../../../src/backup/archive.ts';
import { BackupError } from '../../../src/backup/backup-error.ts';
import { readKnownHours } from '../../../src/deploy/apps/definitions/window-problems.ts';
import { parseDuration } from '../../../src/deploy/apps/rules/app-safety.ts';
import { parseKeysFile } from '../../../src/node/operator/keys-file.ts';
import {
  assert,
  decodeEnrolmentToken,
  encodeEnrolmentToken,
  inviteFromParts,
  isObject,
  judgeCandidate,
  parseAppSigners,
  parseMessage,
  readSignedApp,
  toJson,
  unknownParts,
  validatePayload,
} from '../../../src/node/protocol/index.ts';
import type { Change, Json } from '../../../src/node/protocol/types.ts';
import type { SideType } from '../../../src/node/protocol/wire/side-messages.ts';
import { FrameSplitter, frame, frameKinds } from '../../../src/node/transport/tcp/frames.ts';
import { contentOf } from '../../../src/support/files/index.ts';
import { isLongRun } from '../../long-run.ts';
import { Grove, leader, member, other } from './drafted-grove.ts';
import { groveId } from './fixtures.ts';

interface Parser {
  readonly name: string;
  readonly valid: readonly (string | Uint8Array)[];
  /** Whether the input was taken. False stands for the parser's typed refusal. */
  takes(input: Buffer): boolean | Promise<boolean>;
}

const runs = isLongRun ? 3_000 : 300;
const hangMs = 10_000;
const signature = 'ab'.repeat(64);

const sshStrings = (...parts: readonly (string | Buffer)[]) =>
  Buffer.concat(parts.flatMap((part) => [Buffer.from([0, 0, 0, part.length]), Buffer.from(part)]));
const sshKey = sshStrings('ssh-ed25519', Buffer.from(leader.publicKey, 'hex'));
const sshSignature = Buffer.concat([
  Buffer.from('SSHSIG\0\0\0\x01'),
  sshStrings(sshKey, 'grove-app', '', 'sha512', sshStrings('ssh-ed25519', Buffer.from(signature, 'hex'))),
]);
const signedApp = (bytes: Buffer) =>
  `app: shop\n-----BEGIN SSH SIGNATURE-----\n${bytes.toString('base64')}\n-----END SSH SIGNATURE-----\n`;
const keysFile = `# operators\r\n${leader.fingerprint} Zoë\r\n${member.fingerprint.toUpperCase()}\r\n`;

const sideMessages: { readonly [type in SideType]: readonly { readonly [field: string]: Json }[] } = {
  probe: [{ id: 7, reached: true }],
  diagnosis: [
    {
      step: 'run',
      id: groveId,
      app: 'shop',
      route: [leader.fingerprint, member.fingerprint],
      body: 'AAAA',
      key: leader.publicKey,
      signature,
    },
  ],
  run: [
    {
      step: 'ask',
      id: groveId,
      turn: 2,
      route: [leader.fingerprint, member.fingerprint],
      body: 'AAAA',
      key: leader.publicKey,
      signature,
    },
  ],
  enrolment: [
    { step: 'offer', valid_ms: 1_000 },
    { step: 'knock', fingerprint: member.fingerprint },
    { step: 'request', id: 1, sealed: 'AAAA' },
    { step: 'answer', id: 1, answer: '{}', signature },
  ],
};
const sideValues = Object.entries(sideMessages).flatMap(([type, all]) =>
  all.map((one) => ({ type, ...one })),
);

const backupHead = Buffer.from('grove-backup 1 plain\n');
const hashBytes = 32;
const backup = await validBackup();
const tar = gunzipSync(backup.subarray(backupHead.length, -hashBytes));

const parsers: readonly Parser[] = [
  { name: 'tokens', valid: [validToken()], takes: (input) => decodeEnrolmentToken(`${input}`).ok },
  { name: 'signed apps', valid: [signedApp(sshSignature)], takes: (input) => readSignedApp(`${input}`).ok },
  { name: 'SSH signatures', valid: [sshSignature], takes: (input) => readSignedApp(signedApp(input)).ok },
  {
    name: 'lists of signers',
    valid: [`# serial 2\nsafe ssh-ed25519 ${sshKey.toString('base64')} a comment # serial 2\n`],
    takes: (input) => parseAppSigners(`${input}`).problems.length === 0,
  },
  {
    name: 'SSH keys',
    valid: [sshKey],
    takes: (input) => parseAppSigners(`ssh-ed25519 ${input.toString('base64')}`).problems.length === 0,
  },
  {
    name: 'TCP frames',
    valid: [Buffer.concat(Object.values(frameKinds).map((kind) => frame(kind, 4, 7_891)))],
    takes: (input) => {
      const [splitter, reader, cut] = [new FrameSplitter(), { data() {}, frame() {} }, input.length >> 1];
      return [input.subarray(0, cut), input.subarray(cut)].every(
        (part) => splitter.push(part, reader) === null,
      );
    },
  },
  {
    name: 'side messages',
    valid: sideValues.map((one) => JSON.stringify(one)),
    takes: (input) => parseMessage(input).ok,
  },
  { name: 'backup files', valid: [backup], takes: takesBackup },
  {
    name: 'backup files with a right hash',
    valid: [backup.subarray(0, -hashBytes)],
    takes: (input) => takesBackup(withHash(input)),
  },
  { name: 'archives in a backup', valid: [tar], takes: (input) => takesBackup(backupOf(input)) },
  {
    name: 'durations',
    valid: ['1h 30min', '2.5s500ms'],
    takes: (input) => Number.isFinite(parseDuration(`${input}`)),
  },
  {
    name: 'hours',
    valid: [
      'Mon-Fri 19:00-06:00, Sat-Sun',
      '9pm-5am daily Europe/Berlin',
      'Sat 23:00-Sun 03:00; weekdays noon to 1 p.m.',
    ],
    takes: (input) => readKnownHours({ kind: 'text', value: `${input}` }).ok,
  },
  {
    name: 'keys files',
    valid: [keysFile, Buffer.from(`\ufeff${keysFile}`, 'utf16le')],
    takes: (input) => parseKeysFile(input).problems.length === 0,
  },
];

it.each(parsers)('damaged $name give a value or a refusal', async ({ valid, takes }) => {
  const inputs = valid.map((one) => Buffer.from(one));
  for (const input of inputs) expect(await takes(input), `${input}`).toBe(true);
  let refused = 0;
  const property = fc.property(fc.oneof(...inputs.map(damaged)), async (input) => {
    if (!(await interruptibly(() => takes(input)))) refused += 1;
  });
  await fc.assert(property, { numRuns: runs, plugins: [fc.timeout(hangMs)], endOnFailure: true });
  expect(refused).toBeGreaterThan(0);
});

it('an archive ends for every type of entry with a size, and a folder with a size is refused', async () => {
  const withType = (type: string) => takesBackup(backupOf(Buffer.from(tar).fill(type, 156, 157)));
  for (const type of '0123467gxKLNSV') await withType(type);
  expect(await withType('5')).toBe(false);
});

it.each([
  ['size', 124],
  ['mode', 100],
])('an archive with a %s that is no number is refused', async (_field, at) => {
  for (const byte of [0x81, 0x78])
    expect(await takesBackup(backupOf(Buffer.from(tar).fill(byte, at, at + 1)))).toBe(false);
});

describe('a field of another type, such as an object that cannot be converted,', () => {
  it('makes no side message throw', () => {
    for (const value of sideValues.flatMap(withOddField))
      expect(parseMessage(Buffer.from(JSON.stringify(value)))).toHaveProperty('ok');
  });

  // g[verify payload.unchecked]
  it('makes no judgement of a payload throw', () => {
    const version = { seq: 1, hash: '' };
    const holding = {
      fingerprint: other.fingerprint,
      groveId,
      leaderFingerprint: leader.fingerprint,
      leaderKey: leader.publicKey,
      version,
      signature: null,
    };
    for (const payload of richPayloads().flatMap(withOddField).filter(isObject)) {
      judgeCandidate(holding, { type: 'version', payload, signature });
      const expected = {
        groveId,
        leaderFingerprint: payload.terms ? member.fingerprint : leader.fingerprint,
        canonicalBytes: 1,
      };
      if (validatePayload(payload, expected).ok) expect(unknownParts(payload)).toBeInstanceOf(Array);
    }
  });
});

/**
 * Up to three edits: bytes are replaced, inserted or deleted, the end is cut off, or a piece is repeated a
 * thousand times.
 */
function damaged(valid: Buffer): fc.Arbitrary<Buffer> {
  // An archive is mostly padding, where damage shows little.
  const inContent = fc.constantFrom(...[...valid.keys()].filter((index) => valid[index] !== 0));
  const at = fc.oneof(inContent, fc.nat(valid.length));
  const bytes = fc.oneof(
    fc.uint8Array({ maxLength: 4 }),
    fc
      .constantFrom(...'0179 -:.,;#="{[\\\r\n\0\ufeff😀', '1e999', '__proto__')
      .map((text) => Buffer.from(text)),
  );
  const kind = fc.constantFrom('replace', 'replace', 'insert', 'delete', 'cut', 'repeat');
  const edit = fc.record({ kind, at, bytes, length: fc.integer({ min: 1, max: 8 }) });
  return fc.array(edit, { minLength: 1, maxLength: 3 }).map((edits) =>
    edits.reduce((input: Buffer, { kind, at, bytes, length }) => {
      const rest = {
        replace: [bytes, input.subarray(at + bytes.length)],
        insert: [bytes, input.subarray(at)],
        delete: [input.subarray(at + length)],
        cut: [],
        repeat: [...Array(1_000).fill(input.subarray(at, at + length)), input.subarray(at)],
      }[kind];
      return Buffer.concat([input.subarray(0, at), ...rest]);
    }, valid),
  );
}

const oddValues: readonly Json[] = [{ toString: 1 }, [{ toString: 1 }], null, -1, 'text', true];

/** Every copy of the value in which one field or entry, at any depth, is one of `oddValues`. */
function withOddField(value: Json): readonly Json[] {
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, inner]) =>
    [...oddValues, ...withOddField(inner)].map((odd) =>
      Object.assign(Array.isArray(value) ? [] : {}, value, { [key]: odd }),
    ),
  );
}

const [call, sandbox] = [new Script('work()'), createContext()];

/** No timer can end a synchronous loop, but the time-out of a script does. */
function interruptibly<Result>(work: () => Result): Result {
  return call.runInContext(Object.assign(sandbox, { work }), { timeout: hangMs });
}

function validToken(): string {
  const invite = inviteFromParts('192.0.2.7:7891', leader.fingerprint, leader.fingerprint);
  assert(invite.ok, 'the invite is valid');
  return encodeEnrolmentToken({
    secret: 'cd'.repeat(32),
    invite: { ...invite.value, grove_id: groveId, leader_key: leader.publicKey },
  });
}

/** A payload with secrets, levels, a trial and a standby, and the next one after a hand-over. */
function richPayloads(): readonly Json[] {
  const grove = new Grove();
  const on = member.fingerprint;
  const value = { name: 'site-name', kind: 'text', value: 'north' } as const;
  const publish = (change: Change, secret?: string) => expect(grove.change(change, secret)).toBe('published');
  grove.set('for-all', 'one');
  grove.set('for-some', 'two', [other]);
  publish({ kind: 'capacity', bytes: 2 ** 20 });
  publish({ kind: 'settings', groups: [{ name: 'sites', add: [on], remove: [] }], set: [{ ...value, on }] });
  publish({ kind: 'settings', secrets: [{ name: 'own', kind: 'password', on }] }, 'three');
  publish({ kind: 'retry', scope: { on, app: 'shop' } });
  publish({ kind: 'standby', add: true, fp: on });
  publish({
    kind: 'settings',
    set: [value],
    tryOn: { members: [other.fingerprint], bakeSeconds: 60, promotes: true },
  });
  const first = toJson(grove.payload);
  publish({ kind: 'hand-over', fp: on });
  expect(grove.change({ kind: 'take-over' }, [], member)).toBe('published');
  return [first, toJson(grove.payload)];
}

async function validBackup(): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  // The long name needs an extended header.
  const files = ['oi.key', 'files/', `files/${'long'.repeat(30)}`].map((name) =>
    streamed({ name, mode: 0o600, bytes: Buffer.from(name.endsWith('/') ? '' : 'content') }),
  );
  await writeArchive(files, null, (chunk) => chunks.push(chunk));
  return Buffer.concat(chunks);
}

async function takesBackup(file: Buffer): Promise<boolean> {
  try {
    await unpackArchive(
      verifyArchive(contentOf(file), null),
      async (_header, chunks) => void (await buffer(chunks)),
    );
    return true;
  } catch (error) {
    if (error instanceof BackupError) return false;
    throw error;
  }
}

/** Corrects the checksums of the headers and of the file, so that the damage reaches the code behind them. */
function backupOf(archive: Buffer): Buffer {
  const copy = Buffer.from(archive);
  for (let at = 0; at + 512 <= copy.length; at += 512) {
    const header = copy.subarray(at, at + 512);
    if (header.toString('latin1', 257, 262) !== 'ustar') continue;
    const sum = header.fill(' ', 148, 156).reduce((total, byte) => total + byte, 0);
    header.write(sum.toString(8).padStart(6, '0'), 148);
  }
  return withHash(Buffer.concat([backupHead, gzipSync(copy)]));
}

function withHash(content: Buffer): Buffer {
  return Buffer.concat([content, createHash('sha256').update(content).digest()]);
}
