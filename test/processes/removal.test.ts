/**
 * Removing members and leaders with the command line, in a grove in which one member runs the previous
 * release.
 */
import { afterEach, beforeEach, expect, it } from 'vitest';
import { unpackReleased } from '../released/program.ts';
import { allLinked, formGrove, levelWith } from './publishing.ts';
import { askUntil, connectLocally, createPlace, ctl, type Daemon, type Place } from './support.ts';

let place: Place;
beforeEach(() => {
  place = createPlace();
});
afterEach(() => place.clear());

interface Status {
  readonly state: string;
  readonly leader_fp: string;
  readonly payload_hash: string;
  readonly problems: readonly { readonly code: string }[];
  readonly advice: readonly { readonly code: string }[];
}

const run = ({ dataDir }: Daemon, ...argv: string[]) => ctl(['--data-dir', dataDir, 'grove', ...argv]);
const statusOf = async (node: Daemon) => (await node.ask('grove', 'status')) as unknown as Status;
const codesOf = async (node: Daemon) => {
  const { problems, advice } = await statusOf(node);
  return [...problems, ...advice].map(({ code }) => code);
};

async function untilSo<Answer>(
  node: Daemon,
  method: string,
  isSo: (answer: Answer) => boolean,
): Promise<void> {
  const client = await connectLocally(node.dataDir);
  await askUntil(client, method, (answer) => (isSo(answer as Answer) ? true : null), `${method}: ${isSo}`);
  await client.dispose();
}

/** The nodes hold the payload of this leader. */
async function agreeOn(leader: Daemon, ...others: Daemon[]): Promise<void> {
  await untilSo<Status>(leader, '/grove/status', ({ leader_fp }) => leader_fp === leader.fingerprint);
  const { payload_hash } = await statusOf(leader);
  for (const node of others)
    await untilSo<Status>(node, '/grove/status', (status) => status.payload_hash === payload_hash);
  await levelWith(leader);
}

// g[verify removal.revoke] g[verify removal.key-problem] g[verify removal.no-take-over] g[verify terms.heard]
it('a grove with a released member agrees on its leader after each removal and takeover', async () => {
  const program = unpackReleased(place.directory('released'));
  const [founder, standby, old] = await Promise.all([
    place.start('founder'),
    place.start('standby'),
    place.start('old', { program }),
  ]);
  await formGrove(place, founder, standby, old);
  await allLinked(founder, standby, old);
  const key = `${place.path}/grove.key`;

  await founder.ask('grove', 'invite', 'ab'.repeat(32), 'unborn');
  expect((await run(founder, 'standby', 'add', 'unborn')).stderr).toContain('has never had a link');
  expect((await run(founder, 'hand-over', 'unborn')).stderr).toContain('has never had a link');
  await founder.ask('grove', 'standby', 'add', 'unborn', '--accept=holding,never-linked');
  await founder.ask('grove', 'standby', 'add', standby.fingerprint);
  await founder.ask('grove', 'revoke', 'unborn');
  await founder.ask('grove', 'recovery-key', 'create', key);
  await agreeOn(founder, standby, old);

  await standby.ask('grove', 'take-over', '--accept=leader-heard');
  await agreeOn(standby, founder, old);
  const { stdout } = await run(standby, 'revoke', founder.fingerprint);
  expect(stdout).toMatch(/can still take the grove as a former leader.*--recovery-key/);
  expect(await codesOf(standby)).toContain('removed-key-can-lead');
  await untilSo<Status>(founder, '/grove/status', ({ state }) => state === 'revoked');
  expect((await run(founder, 'take-over', '--accept=leader-heard')).stderr).toContain('--although-removed');

  await founder.ask('grove', 'take-over', '--although-removed', '--accept=leader-heard');
  await agreeOn(founder, standby, old);
  await founder.ask('grove', 'hand-over', standby.fingerprint);
  await agreeOn(standby, founder, old);
  expect(await standby.ask('grove', 'revoke', founder.fingerprint, '--destroyed')).toMatchObject({
    is_destroyed: true,
  });
  expect(await codesOf(standby)).not.toContain('removed-key-can-lead');
  expect((await run(standby, 'standby', 'list')).stdout).toMatch(
    /destroyed\) can take over as a former leader/,
  );

  // On a member the recovery key must not turn a removal into a takeover.
  await untilSo<Status>(founder, '/grove/status', ({ state }) => state === 'revoked');
  expect((await run(founder, 'revoke', old.fingerprint, '--recovery-key', key)).exitCode).not.toBe(0);
  const ended = await standby.ask('grove', 'revoke', founder.fingerprint, '--recovery-key', key);
  expect(ended).toMatchObject({ recovered: true });
  expect(ended).not.toHaveProperty('can_still_lead');
  await run(founder, 'take-over', '--although-removed', '--accept=leader-heard');
  await standby.ask('grove', 'param', 'set', 'release', '2');
  await agreeOn(standby, old);
});
