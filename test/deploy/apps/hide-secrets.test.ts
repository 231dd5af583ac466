/** Secrets in diffs and in copies of files, also values that the node no longer knows. */

import { describe, expect, it } from 'vitest';
import { HookOutput } from '../../../src/deploy/apps/host/hook-output.ts';
import { copyWithoutSecrets } from '../../../src/deploy/apps/host/secret-bytes.ts';
import { hiddenDiff } from '../../../src/deploy/apps/rules/hide-in-files.ts';
import { hideSecrets } from '../../../src/node/protocol/index.ts';

const key = (body: string) => `-----BEGIN KEY-----\n${body}\n-----END KEY-----\n`;

function copy(found: string, wanted: string | null, ...secrets: string[]): string {
  const next = wanted === null ? null : Buffer.from(wanted);
  return copyWithoutSecrets(Buffer.from(found), { secrets, wanted: next }).toString();
}

describe('hidden text', () => {
  it('shows no piece of two secrets that overlap', () => {
    expect(hideSecrets('x kereru-totara-rimu x', ['kereru-totara', 'totara-rimu'])).toBe('x [secret] x');
  });

  const printed = (text: string, secret: string) => {
    const output = new HookOutput(65_536);
    output.push(Buffer.from(text));
    return output.keep([secret]).output;
  };

  it.each(['K/%41 é€', '\\(🔑+%25]'])(
    'has %s in no mix of plain and percent-encoded characters',
    (secret) => {
      for (let mix = 0; mix < 256; mix += 1) {
        const spelt = Array.from(secret, (character, at) => {
          const encoded = Buffer.from(character).toString('hex').replace(/../g, '%$&');
          return (mix >> at) & 1 ? character : (mix + at) % 3 ? encoded : encoded.toUpperCase();
        }).join('');
        for (const form of [spelt, spelt.replace('/', '\\/'), spelt.replace(' ', '+')]) {
          expect(hideSecrets(`a%20:${form}@db`, [secret])).toBe('a%20:[secret]@db');
          expect(printed(`a:${form}@db`, secret)).toBe('a:[secret]@db');
        }
      }
    },
  );

  it('has no encoded secret of 1,024 characters', () => {
    expect(hideSecrets('a%2fb/'.repeat(256), ['a/b/'.repeat(256)])).toBe('[secret]');
  });

  it('has no colours, and no secret that a colour interrupts', () => {
    expect(printed('\x1b[33mkey\x1b(B\x1b[m ker\x1b[01;31m\x1b[Keru', 'kereru')).toBe('key [secret]');
  });

  it('does not give away a secret that is part of the mark', () => {
    expect(hideSecrets(hideSecrets('a=secret b=cre', ['secret', 'cre']), ['secret'])).toBe(
      'a=[secret] b=[secret]',
    );
  });
});

describe('the copy of a file', () => {
  it('keeps all that a person wrote, also bytes that are no text', () => {
    const found = Buffer.from('# caf\xe9\nA="old\\$1"\nB=2\n', 'latin1');
    const kept = copyWithoutSecrets(found, { secrets: ['new', 'old$1'], wanted: Buffer.from('A="new"\n') });
    expect(kept.toString('latin1')).toBe('# caf\xe9\nA="[secret]"\nB=2\n');
  });

  it('has no secret when an editor saved the file as UTF-16', () => {
    const kept = copyWithoutSecrets(Buffer.from('A=kereru\n', 'utf16le'), {
      secrets: ['kereru'],
      wanted: null,
    });
    expect(kept.toString().replaceAll('\0', '')).toBe('A=[secret]\n');
  });

  it('has no forgotten value in the place of a secret', () => {
    expect(copy('A=\'forgotten\'\n# A="older"\nDATA=1\n', 'A="new"\n', 'new')).toBe(
      'A=[secret]\n# A=[secret]\nDATA=1\n',
    );
    expect(copy(`[tls]\n${key('Zm9yZ290dGVu')}`, `[tls]\n${key('bmV3LW9uZQ')}`, key('bmV3LW9uZQ'))).toBe(
      '[tls]\n[secret]\n[secret]\n[secret]\n',
    );
  });

  it('has only the lines of the next content when the secrets are not at hand, as after a crash', () => {
    const kept = copyWithoutSecrets(Buffer.from('A=new\nB=2\n'), {
      secrets: null,
      wanted: Buffer.from('B=2\n'),
    });
    expect(kept.toString()).toBe('[secret]\nB=2\n');
  });

  it('keeps the password of a file that the node takes over', () => {
    expect(copy('A=theirs\n', null, 'ours')).toBe('A=theirs\n');
  });
});

// g[verify apps.diff]
describe('the diff of a file', () => {
  it('hides a forgotten value far from the new one', () => {
    const middle = '1\n2\n3\n4\n5\n6\n';
    expect(hiddenDiff(`A="forgotten"\n${middle}`, `${middle}A="new\\$"\n`, ['new$'])).toBe(
      '-A=[secret]\n 1\n 2\n…\n 5\n 6\n+A="[secret]"',
    );
  });
});

it.each([
  ['JSON of Python', String.raw`gr\u00fc\"n'<\\9`],
  ['JSON of Go', String.raw`grü\"n'\u003c\\9`],
  ['repr of Python', String.raw`grü"n\'<\\9`],
  ['ascii of Python', String.raw`gr\xfc"n\'<\\9`],
  ['bytes of Python', String.raw`gr\xc3\xbc"n\'<\\9`],
  ['inspect of Node', String.raw`grü"n'<\\9`],
])('hides a secret in the %s', (_program, printed) => {
  expect(hideSecrets(`wrong: ${printed}`, [`grü"n'<\\9`])).toBe('wrong: [secret]');
});
