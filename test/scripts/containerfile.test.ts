/** The container's instructions fit the programs. `npm run test:packages` runs its commands. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { expect, it } from 'vitest';
import { readContainerfile } from '../../scripts/containerfile.mjs';
import { describeCtl } from '../../src/cli/index.ts';
import { readConfiguration } from '../../src/daemon/program/configuration.ts';

const file = join(import.meta.dirname, '../../packaging/Containerfile');
const container = readContainerfile(readFileSync(file, 'utf8'));

it('a container listens for other machines on the port that it exposes, with its data in its volume', () => {
  const [program, ...argv] = container.entrypoint;
  const { dataDir, listen } = readConfiguration(argv, container.environment, 0);
  expect(program).toBe('seedlingd');
  expect(listen).toEqual(['0.0.0.0:7891']);
  expect(dataDir).toBe(container.volume);
  expect(container.exposed).toEqual(['7891/udp', '7891/tcp']);
});

it('the health check of a container is a command of seedling-ctl, and fails with 1, the one code that engines define', async () => {
  const io = { stdout: new PassThrough(), stderr: new PassThrough(), stdin: new PassThrough(), env: {} };
  const [, command] = /^seedling-ctl (\w+) \|\| exit 1$/.exec(container.healthCheck) ?? [];
  const { commands } = await describeCtl(io);
  expect(commands.map((one) => one.name())).toContain(command);
});
