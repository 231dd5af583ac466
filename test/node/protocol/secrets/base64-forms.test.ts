import { expect, it } from 'vitest';
import { hideSecrets } from '../../../../src/node/protocol/index.ts';

const secret = 'Zq81?>xKv0~ü';
const encoded = (text: string, encoding: BufferEncoding) => Buffer.from(text).toString(encoding);

it.each(['', 'a:', 'app:'])('hides a secret that follows %j in base64', (before) => {
  for (const encoding of ['base64', 'base64url'] as const)
    for (const after of ['', '\n']) {
      const shown = hideSecrets(encoded(before + secret + after, encoding), [secret]);
      expect(shown).toMatch(/^.{0,6}\[secret\][\w+/]{0,3}=*$/);
    }
});

it.each([64, 76])('hides base64 that is broken into lines of %i characters', (columns) => {
  for (const token of [secret, secret.repeat(58)])
    for (const length of [42, 43, 44, 52]) {
      const lines = encoded('u'.repeat(length) + token, 'base64').match(new RegExp(`.{1,${columns}}`, 'g'));
      expect(hideSecrets(`${lines?.join('\n')}\nend`, [token])).toMatch(
        /^[\w\n]{56,72}\[secret\][=\n]*\nend$/,
      );
    }
});
