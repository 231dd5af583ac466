/** The string an operator copies from one node to another. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  decodeBase64url,
  decodeInvite,
  encodeBase64url,
  encodeInvite,
  type Invite,
  inviteFromParts,
  invitersOf,
} from '../../../../src/node/protocol/index.ts';
import { fingerprints, groveId, leader, stranger } from '../fixtures.ts';

const [firstFp = ''] = fingerprints;
const invite: Invite = {
  inviters: [
    { address: '192.0.2.7:7891', fingerprint: leader.fingerprint },
    { address: '[2001:db8::7]:7891', fingerprint: firstFp },
  ],
  leader_fp: leader.fingerprint,
  leader_key: leader.publicKey,
  grove_id: groveId,
};
const codeOf = (text: string) => {
  const result = decodeInvite(text);
  return result.ok ? 'taken' : result.reason.code;
};

describe('an invite', () => {
  // g[verify payload.invite]
  it('is a single word that decodes to the original invite', () => {
    const text = encodeInvite(invite);
    expect(text).toMatch(/^grove1:[A-Za-z0-9_-]+$/);
    expect(decodeInvite(text)).toEqual({ ok: true, value: invite });
    const bare = { ...invite, leader_key: null, grove_id: null };
    expect(decodeInvite(encodeInvite(bare))).toEqual({ ok: true, value: bare });
  });

  // g[verify payload.invite]
  it('survives the spaces and line breaks of a terminal', () => {
    const text = encodeInvite(invite).replace(/(.{60})/g, '$1\r\n  ');
    expect(decodeInvite(` ${text}\n`)).toEqual({ ok: true, value: invite });
  });

  // g[verify payload.invite-found]
  it('is found in whatever was copied around it', () => {
    const text = encodeInvite(invite);
    const wrapped = text.replace(/(.{70})/g, '$1\n> ');
    const pasted = [
      `seedling-ctl grove join ${text}`,
      `invited clinic-7: 2 members, seq 2\non the new node run:\n  seedling-ctl grove join ${text}\n`,
      `\`${text}\``,
      `“${text}”`,
      `<${text}>.`,
      `{"seq":2,"members_count":2,"invite":"${text}"}`,
      `${text} Thanks a lot`,
      `${text}\nAna`,
      `Hi Ben,\n\n> run this:\n> seedling-ctl grove join ${wrapped}\n>\n> Ana\n`,
      text.replace(/(.{76})/g, '$1=\r\n'),
      text.replace(/(.{40})/g, '$1\u200b'),
      text.replace('grove1:', 'Grove1: '),
      text.replace('grove1:', 'grove1%3A'),
      `grove1:eyJp… is what it begins with\n${text}\n${text}`,
    ];
    for (const one of pasted) expect([one, decodeInvite(one)]).toEqual([one, { ok: true, value: invite }]);
  });

  // g[verify payload.invite-found]
  it('is not chosen where two different ones were pasted: both are named', () => {
    const other = { ...invite, leader_fp: firstFp, leader_key: null };
    const result = decodeInvite(`${encodeInvite(invite)}\n${encodeInvite(other)}`);
    expect(result).toMatchObject({ ok: false, reason: { code: 'ambiguous' } });
    expect(result.ok ? '' : result.reason.message).toMatch(
      new RegExp(`${leader.fingerprint.slice(0, 8)}.* and .*${firstFp.slice(0, 8)}`),
    );
  });

  // g[verify payload.invite]
  it('notices any one character lost or changed', async () => {
    const text = encodeInvite(invite);
    await fc.assert(
      fc.property(fc.nat(text.length - 1), fc.constantFrom('', 'A', 'z', '-', '!'), (at, replacement) => {
        const changed = text.slice(0, at) + replacement + text.slice(at + 1);
        if (changed !== text) expect(decodeInvite(changed).ok).toBe(false);
      }),
    );
  });

  // g[verify payload.invite]
  it('has a refusal code for every defect', () => {
    expect(codeOf('hello')).toBe('not_an_invite');
    expect(codeOf('')).toBe('not_an_invite');
    expect(codeOf(encodeInvite(invite).replace('grove1', 'grove2'))).toBe('other_version');
    expect(codeOf(encodeInvite(invite).slice(0, -9))).toBe('damaged');
    expect(codeOf(`grove1:${'A'.repeat(9_000)}`)).toBe('too_long');
  });

  // g[verify payload.invite-names]
  it('has a separate field for host names, beside at least one IP address', () => {
    const names = [{ address: 'clinic-7.example.org:7891', fingerprint: firstFp }];
    const text = encodeInvite({ ...invite, names });
    expect(decodeInvite(text)).toEqual({ ok: true, value: { ...invite, names } });
    const written = JSON.parse(new TextDecoder().decode(decodeBase64url(text.slice(7)) ?? undefined));
    expect(written).toMatchObject({ inviters: invite.inviters, names });
    expect(() => encodeInvite({ ...invite, inviters: [], names })).toThrow('at least one IP address');
    expect(() => encodeInvite({ ...invite, names: invite.inviters })).toThrow('a name is a host name');
    expect(invitersOf({ ...invite, names })).toEqual([...names, ...invite.inviters]);
  });

  it('of full size is within its bound', () => {
    const inviters = Array(16).fill({ address: `[${'2001:'.repeat(7)}2001]:65535`, fingerprint: firstFp });
    const names = Array(4).fill({
      address: `${`${'a'.repeat(63)}.`.repeat(4).slice(0, 253)}:65535`,
      fingerprint: firstFp,
    });
    expect(decodeInvite(encodeInvite({ ...invite, inviters, names })).ok).toBe(true);
    expect(() => encodeInvite({ ...invite, inviters: [...inviters, ...inviters] })).toThrow('1 to 16');
  });

  // g[verify payload.invite]
  it('is refused when its leader key is not the leader’s', () => {
    expect(() => encodeInvite({ ...invite, leader_key: stranger.publicKey })).toThrow('leader key');
  });

  // g[verify read.no-throw]
  it('answers arbitrary text with a verdict', async () => {
    const wrapped = fc.json().map((json) => `grove1:${encodeBase64url(new TextEncoder().encode(json))}`);
    await fc.assert(
      fc.property(fc.oneof(fc.string(), wrapped), (text) => {
        const result = decodeInvite(text);
        expect(!result.ok && result.reason.message).toMatch(/\S/);
      }),
    );
  });
});

describe('inviteFromParts', () => {
  it('makes the invite of the three arguments of `grove join`', () => {
    expect(inviteFromParts('192.0.2.7:7891', firstFp, leader.fingerprint)).toEqual({
      ok: true,
      value: {
        inviters: [{ address: '192.0.2.7:7891', fingerprint: firstFp }],
        leader_fp: leader.fingerprint,
        leader_key: null,
        grove_id: null,
      },
    });
  });

  it('takes a name for the address', () => {
    expect(inviteFromParts('Clinic:7891', firstFp, leader.fingerprint)).toMatchObject({
      ok: true,
      value: { inviters: [], names: [{ address: 'clinic:7891', fingerprint: firstFp }] },
    });
  });

  it('refuses what is no address, and short fingerprints', () => {
    expect(inviteFromParts('clinic', firstFp, firstFp)).toMatchObject({
      reason: { code: 'bad_address', message: 'clinic lacks a port: write clinic:7891' },
    });
    expect(inviteFromParts('192.0.2.7:7891', 'ab', firstFp)).toMatchObject({
      reason: { code: 'bad_fingerprint' },
    });
    expect(inviteFromParts('192.0.2.7:7891', firstFp, 'ab')).toMatchObject({
      reason: { code: 'bad_fingerprint' },
    });
  });
});

describe('base64url', () => {
  it('agrees with the platform’s and reads back', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 40 }), (bytes) => {
        const text = encodeBase64url(bytes);
        expect(text).toBe(Buffer.from(bytes).toString('base64url'));
        expect(decodeBase64url(text)).toEqual(bytes);
      }),
    );
  });

  it.each(['A', 'AB', 'AAB', 'AA==', 'A+/A', 'AAAAA'])(
    'refuses %s, which it would not have written',
    (text) => {
      expect(decodeBase64url(text)).toBeNull();
    },
  );
});
