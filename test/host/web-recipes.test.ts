/** The scripts of the recipes web-service and web-site. `npm run test:packages -- web` runs them. */
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';

it.each(['web-service', 'web-site'])('the switch of %s passes ShellCheck', (recipe) => {
  const script = fileURLToPath(new URL(`../../docs/recipes/${recipe}.switch.sh`, import.meta.url));
  expect(spawnSync('shellcheck', [script], { encoding: 'utf8' })).toMatchObject({ status: 0, stdout: '' });
});
