/** How SQLite is compiled for the packages. */
import { expect, it } from 'vitest';
import { withoutNpmSettings } from '../../scripts/packaged-modules.mjs';

it('compiles for the Node of the package, whatever the npm settings of the user say', () => {
  const environment = { PATH: '/usr/bin', npm_config_nodedir: '/usr', NPM_CONFIG_ARCH: 'x64' };
  expect(withoutNpmSettings(environment)).toEqual({ PATH: '/usr/bin' });
});
