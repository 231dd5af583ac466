/** Reading a list of signers, and which list may replace which. */
import { describe, expect, it } from 'vitest';
import {
  detailFields,
  detailsOf,
  parseAppSigners,
  replacementProblem,
  reportedSigners,
  signerLines,
} from '../../../../src/node/protocol/index.ts';

function keyOf(byte: number): string {
  const bytes = Buffer.concat([Buffer.from('\0\0\0\x0bssh-ed25519\0\0\0\x20'), Buffer.alloc(32, byte)]);
  return `ssh-ed25519 ${bytes.toString('base64')}`;
}
const [safe, old, fresh] = [keyOf(1), keyOf(2), keyOf(3)];
const fingerprintOf = (key: string) => parseAppSigners(key).keys[0]?.fingerprint ?? '';

describe('a list of signers', () => {
  it.each([`${old} ana@laptop`, `ana@example.org ${old}`, `* ${old}`, `\tgrove-app  ${old} a comment\r`])(
    'has a key in %j',
    (line) => {
      expect(parseAppSigners(`${line}\n# ${fresh}`)).toMatchObject({ keys: [{ key: old }], problems: [] });
    },
  );

  it.each([
    [`${old} ana@laptop${fresh} ben@safe`, 'has a second key'],
    [`${old}${fresh}`, 'has a second key'],
    ...['// ', ';', '; ', '@revoked ', '- ', '//old ', '!ana '].map((mark) => [mark + old, '']),
    [`not this ${old}`, 'has options or several words'],
    [`cert-authority ${old}`, 'has options'],
    ['# serial 3', 'has a second serial number'],
    [`# serial 2${old}`, 'must end with the serial number'],
  ])('refuses the line %j by its number', (line, reason) => {
    expect(parseAppSigners(`# serial 2\n${safe}\n${line}\n`)).toMatchObject({
      keys: [{ key: safe }],
      problems: [expect.stringContaining(`line 3 ${reason}`)],
    });
  });

  it('keeps its serial number and names as arguments, without what a shell would read', () => {
    const lines = signerLines(parseAppSigners(`# serial 7\nsafe ${safe} $(id)\na$(id) ${old}\n`));
    expect(lines).toEqual([`safe ${safe}`, `${old} # serial 7`]);
    expect(parseAppSigners(lines.join('\n'))).toMatchObject({ serial: 7, keys: [{ name: 'safe' }, {}] });
  });
});

// g[verify signers.own-key] g[verify signers.order] g[verify signers.safe]
describe('a machine', () => {
  const list = (serial: number | string, first = safe, second = fresh) =>
    `# serial ${serial}\nsafe ${first}\ndaily ${second}\n`;
  const unnumbered = `grove-app ${old}\ngrove-app ${safe}\n`;
  const problem = (present: string, offered: string, signer: string) =>
    replacementProblem(parseAppSigners(present), parseAppSigners(offered), fingerprintOf(signer));

  it.each([
    ['the first list with a serial number', unnumbered, list(7), safe],
    ['a higher serial number', list(9, safe, old), list(10), safe],
    ['the same list, to repair the file', list(2) + unnumbered, list(2), safe],
    ['a list of the daily key that keeps the key from the safe', list(1), `${list(2)}${old}`, fresh],
    ['another key for the safe from the present one', list(1), list(2, fresh, safe), safe],
  ])('takes %s', (_, present, offered, signer) => {
    expect(problem(present, offered, signer)).toBeNull();
  });

  it.each([
    ['the stolen key on the line of the safe', unnumbered, list(1, old), safe, 'lacks the key that signs it'],
    ['a lower serial number', list(10), list(9, safe, old), safe, 'lower serial'],
    ['another key and the same serial number', list(2), list(2, safe, old), safe, 'higher serial'],
    ['no serial number', unnumbered, list('two'), safe, 'has no line'],
    ['a key that is cut short', unnumbered, list(1, safe, fresh.slice(0, 40)), safe, 'line 3'],
    ['no key from the safe', list(1), `# serial 2\ndaily ${fresh}\n`, fresh, 'from the safe'],
    ['the daily key named safe by that key', list(1), list(2, fresh, safe), fresh, 'from the safe'],
    ['a key for the safe that it never trusted', unnumbered, list(1, fresh, safe), safe, 'from the safe'],
  ])('refuses a list with %s', (_, present, offered, signer, reason) => {
    expect(problem(present, offered, signer)).toContain(reason);
  });
});

// g[verify signers.reported]
it('a report tells two long lists apart by a key that it has no room to name', () => {
  const reported = (last: number) => {
    const signers = reportedSigners(parseAppSigners([1, 2, 3, 4, 5, 6, last].map(keyOf).join('\n')));
    const own = {
      program: '1',
      boot: '1',
      conflicts: [],
      troubles: [],
      follows: [],
      takesSeconds: 0,
      signers,
    };
    return detailsOf({ seq: 1, ...detailFields(own, 600) }).signers;
  };
  expect(reported(7)).toMatchObject({ count: 7, keys: reported(8)?.keys });
  expect(reported(7)?.digest).not.toBe(reported(8)?.digest);
});
