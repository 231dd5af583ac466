/** The lifetime of a session on the inspector's page. */
import { describe, expect, it } from 'vitest';
import { Sessions } from '../../src/inspector/access.ts';

const day = 24 * 60 * 60_000;
const token = 't'.repeat(43);
const fingerprint = 'f'.repeat(64);

function at(start: number) {
  let now = start;
  const sessions = new Sessions({ token, fingerprint, now: () => now });
  return { sessions, later: (ms: number) => (now += ms) };
}

const pairOf = (cookie: string) => cookie.split(';')[0] ?? '';

describe('a session', () => {
  it('lasts a day, and another one from its last renewal', () => {
    const { sessions, later } = at(1_700_000_000_000);
    const cookie = pairOf(sessions.begin());
    later(day / 2);
    const id = sessions.find(cookie)?.id ?? '';
    const renewed = pairOf(sessions.renew(id));
    later(day / 2);
    expect(sessions.find(cookie)).toBeNull();
    expect(sessions.find(renewed)).toMatchObject({ id });
    later(day / 2);
    expect(sessions.find(renewed)).toBeNull();
  });

  it('keeps streams open when the session is renewed, and closes them when it expires', () => {
    const { sessions, later } = at(1_700_000_000_000);
    const opened = sessions.find(pairOf(sessions.begin()));
    if (opened === null) throw new Error('no session');
    later(day / 2);
    sessions.renew(opened.id);
    later(day / 2);
    expect(sessions.isOver(opened)).toBe(false);
    later(day / 2);
    expect(sessions.isOver(opened)).toBe(true);
  });

  it('survives a restart of the node, and not another token or node', () => {
    const cookie = pairOf(at(1_700_000_000_000).sessions.begin());
    const now = () => 1_700_000_000_001;
    const found = (changed: object, header: string) =>
      new Sessions({ token, fingerprint, now, ...changed }).find(header);
    expect(found({}, cookie)).not.toBeNull();
    expect(found({ token: 'u'.repeat(43) }, cookie)).toBeNull();
    const elsewhere = cookie.replace('grove_ffffffffffffffff', 'grove_eeeeeeeeeeeeeeee');
    expect(found({ fingerprint: 'e'.repeat(64) }, elsewhere)).toBeNull();
  });

  it('an ended session is refused, also with its renewed cookie', () => {
    const { sessions, later } = at(1_700_000_000_000);
    const session = sessions.find(pairOf(sessions.begin()));
    if (session === null) throw new Error('no session');
    later(day * 0.6);
    const renewed = pairOf(sessions.renew(session.id));
    expect(sessions.end(session.id)).toContain('Max-Age=0');
    expect(sessions.find(renewed)).toBeNull();
    expect(sessions.isOver(session)).toBe(true);
  });

  it('a session is found among other cookies, but a flood of cookies is not searched', () => {
    const { sessions } = at(1_700_000_000_000);
    const mine = pairOf(sessions.begin());
    expect(sessions.find(`a=1; ${mine}; b=2`)).not.toBeNull();
    const flood = Array(100)
      .fill(`${mine.split('=')[0]}=x.1.y`)
      .join('; ');
    expect(sessions.find(`${flood}; ${mine}`)).toBeNull();
    expect(sessions.find(undefined)).toBeNull();
  });
});
