/** What a .env file may not make a secret of. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { operatedNode, payloadOf } from '../daemon/secret-nodes.ts';

// biome-ignore-start lint/suspicious/noTemplateCurlyInString: variables of a .env file
it('a default or a comment never becomes a secret, and never replaces one', async () => {
  const leader = await operatedNode();
  await leader.run('init', '--label', 'office');
  const file = join(leader.dataDir, 'shop.env');
  const apply = (text: string, ...more: string[]) => {
    writeFileSync(file, text);
    return leader.attempt('apply', file, ...more);
  };
  const real = 'PIN=real-one\nDOOR=${PIN:-changeme}\nCOLOUR=#ff8800\nPORT=${SHOP_PORT:-80}';
  expect(await apply(real, '--secret', 'pin')).toMatchObject({ exitCode: 0 });
  const { seq } = payloadOf(leader);
  for (const [text, words] of [
    ['PIN=${PIN:-changeme}', 'the default after :-'],
    ['DB_PASSWORD=${DB_PASSWORD:-changeme}', 'the default after :-'],
    ['WORD=${WORD:-changeme}\nURL=postgres://shop:${WORD}@db', 'the default after :-'],
    ['PIN=#unset', 'write `PIN=`'],
    ['ADMIN_TOKEN=#unset', 'write `ADMIN_TOKEN=`'],
  ] as const)
    expect((await apply(text)).stderr, text).toContain(words);
  expect(payloadOf(leader).seq).toBe(seq);
});
// biome-ignore-end lint/suspicious/noTemplateCurlyInString: variables of a .env file
