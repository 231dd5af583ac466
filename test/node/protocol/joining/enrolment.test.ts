/** Enrolment tokens as text, and the labels of the machines that come with one. */
import { describe, expect, it } from 'vitest';
import {
  decodeEnrolmentToken,
  decodeInvite,
  encodeEnrolmentToken,
  encodeInvite,
  labelCharactersMax,
  labelProblem,
} from '../../../../src/node/protocol/index.ts';
import { withNewcomers } from '../../../../src/node/protocol/joining/draft-enrolment.ts';
import { groveId, leader } from '../fixtures.ts';

const invite = {
  inviters: [{ address: '192.0.2.7:7891', fingerprint: leader.fingerprint }],
  leader_fp: leader.fingerprint,
  leader_key: leader.publicKey,
  grove_id: groveId,
};
const token = { secret: '5e'.repeat(32), invite };

describe('an enrolment token', () => {
  // g[verify enrolment.token]
  it('is a single word that holds the secret, the leader and the grove, also when a mail broke its line', () => {
    const text = encodeEnrolmentToken(token);
    expect(text).toMatch(/^grovetoken1:[A-Za-z0-9_.-]+$/);
    expect(decodeEnrolmentToken(text)).toEqual({ ok: true, value: token });
    expect(decodeEnrolmentToken(` ${text.slice(0, 70)}\r\n${text.slice(70)}\n`)).toEqual({
      ok: true,
      value: token,
    });
  });

  // g[verify enrolment.token]
  it('is refused with advice when any character is missing or another one', () => {
    const text = encodeEnrolmentToken(token);
    for (let index = 0; index < text.length; index += 1) {
      const other = text[index] === 'A' ? 'B' : 'A';
      for (const wrong of [other, '']) {
        const mistyped = text.slice(0, index) + wrong + text.slice(index + 1);
        expect(decodeEnrolmentToken(mistyped), mistyped).toEqual({
          ok: false,
          reason: expect.stringMatching(/copy/),
        });
      }
    }
    for (const wrong of ['', 'grovetoken1:', encodeInvite(invite), 'x'.repeat(1e6)])
      expect(decodeEnrolmentToken(wrong).ok).toBe(false);
  });

  // g[verify enrolment.token]
  it('is found in what was pasted or saved around it, and two different ones are refused', () => {
    const text = encodeEnrolmentToken(token);
    const quoted = `> Hi Ana,\n> seedlingd --join ${text.slice(0, 60)}=\n> ${text.slice(60)}. Keep it secret!\n`;
    for (const pasted of [quoted, `# clinic\njoin: "${text}"\n`, `${text} ${text}`])
      expect(decodeEnrolmentToken(pasted)).toEqual({ ok: true, value: token });
    const other = encodeEnrolmentToken({ ...token, secret: '7a'.repeat(32) });
    expect(decodeEnrolmentToken(`${text}\n${other}`)).toMatchObject({
      ok: false,
      reason: expect.stringContaining('two'),
    });
  });

  it('is recognised where an invite is expected, and the message says where it belongs', () => {
    expect(decodeInvite(encodeEnrolmentToken(token))).toMatchObject({
      ok: false,
      reason: { code: 'not_an_invite', message: expect.stringContaining('seedlingd --join') },
    });
  });
});

describe('machines that come with a token', () => {
  const fp = (number: number) => number.toString(16).padStart(64, '0');
  const members = [
    { fp: fp(1), label: 'office' },
    { fp: fp(2), label: 'Clinic-2' },
  ];
  const labelsOf = (newcomers: Parameters<typeof withNewcomers>[1], membersMax = 100) =>
    withNewcomers(members, newcomers, membersMax)
      .slice(members.length)
      .map(({ label }) => label);

  // g[verify enrolment.labels]
  it('get the free numbers behind a prefix, or their own names with a number where one is taken', () => {
    const numbered = [3, 4, 5].map((number) => ({ fp: fp(number), wanted: 'clinic-', isNumbered: true }));
    expect(labelsOf(numbered)).toEqual(['clinic-1', 'clinic-3', 'clinic-4']);
    const named = ['web', 'WEB', 'office', 'a\u202eb'].map((wanted, index) => ({
      fp: fp(index + 3),
      wanted,
      isNumbered: false,
    }));
    expect(labelsOf(named)).toEqual(['web', 'WEB-2', 'office-2', 'node']);
  });

  // g[verify enrolment.labels]
  it('get a valid label also when their name is as long as a label can be', () => {
    const wanted = '😀'.repeat(labelCharactersMax);
    const labels = labelsOf([3, 4].map((number) => ({ fp: fp(number), wanted, isNumbered: false })));
    expect(new Set(labels).size).toBe(2);
    expect(labels.map(labelProblem)).toEqual([null, null]);
  });

  // g[verify enrolment.together]
  it('are added up to the largest size of a grove, and nobody is added twice', () => {
    const newcomers = [2, 3, 3, 4, 5].map((number) => ({ fp: fp(number), wanted: 'n', isNumbered: true }));
    expect(labelsOf(newcomers, 4)).toEqual(['n1', 'n2']);
  });
});
