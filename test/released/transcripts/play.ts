/**
 * Plays the session on real nodes, with the release's programs or with today's, and keeps what a script could
 * rely on.
 */

import { mkdirSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { expect, vi } from 'vitest';
import type { CtlIo } from '../../../src/cli/index.ts';
import { wordsOfCommandOption } from '../../../src/cli/words.ts';
import { makeSigningKey } from '../../deploy/apps/signing-key.ts';
import { type CtlRun, createPlace, type Daemon, deadlineMs } from '../../processes/support.ts';
import { jsonFacts, textFacts } from './facts.ts';
import { files, nodes } from './session.ts';

export interface Programs {
  /** The release's `seedlingd.js`. Default: today's. */
  readonly daemon?: string;
  runCtl(argv: readonly string[], io: CtlIo): Promise<number>;
}

/**
 * The facts of each step but `wait`, in their order: first those of its piped text, then those of its JSON.
 */
export type Transcript = readonly { readonly step: string; readonly facts: readonly string[] }[];

/**
 * Most steps change something, so each form of the output needs a grove of its own. They take turns, because
 * `backup` and `restore` block this process while they derive their key, and on a busy machine a connection
 * of the other grove would time out meanwhile.
 */
export async function play(programs: Programs, steps: readonly string[]): Promise<Transcript> {
  const text = await playOnce(programs, steps, false);
  const json = await playOnce(programs, steps, true);
  return text.map(({ step, facts }, index) => ({ step, facts: [...facts, ...(json[index]?.facts ?? [])] }));
}

async function playOnce(programs: Programs, steps: readonly string[], isJson: boolean): Promise<Transcript> {
  const place = createPlace();
  try {
    const home = place.directory('home');
    mkdirSync(home);
    for (const [name, text] of Object.entries(files))
      writeFileSync(
        `${home}/${name}`,
        text.replaceAll('~/', `${home}/`).replace('{user}', userInfo().username),
      );
    makeSigningKey(home, 'daily');
    const env = { PATH: process.env.PATH ?? '', HOME: home, SEEDLING_APP_SIGNERS: `${home}/app-signers` };
    const start = (name: string) =>
      place.start(name, {
        env: { SEEDLING_APP_SIGNERS: env.SEEDLING_APP_SIGNERS },
        ...(programs.daemon && { program: programs.daemon }),
      });
    const daemons = new Map(
      await Promise.all(nodes.map(async (name) => [name as string, await start(name)] as const)),
    );
    const known = new Map([['closed day', new Date(Date.now() + 3 * 86_400_000).toUTCString().slice(0, 3)]]);
    for (const [name, { fingerprint, listening }] of daemons)
      known.set(name, fingerprint).set(`${name} address`, listening[0]);

    const transcript: Transcript[number][] = [];
    for (const step of steps) {
      if (step.startsWith('wait')) {
        await playWait(step, daemons);
        continue;
      }
      const [, node = '', line = '', target] = /^(\S+): (.*?)(?: > ~\/(\S+))?$/.exec(step) ?? [];
      if (line.includes('{previous version}'))
        known.set('previous version', String((await statusOf(daemons.get(node))).current_seq - 1));
      const filled = line
        .replaceAll('~/', `${home}/`)
        .replace(/\{([\w -]+)\}/g, (_, name) => known.get(name) ?? name);
      const argv = [
        '--data-dir',
        place.directory(node),
        ...(isJson ? ['--json'] : []),
        ...wordsOfCommandOption(filled, step),
      ];
      const run = await piped(programs, argv, env);
      if (target !== undefined) writeFileSync(`${home}/${target}`, run.stdout);
      for (const [name, pattern] of printed)
        known.set(name, pattern.exec(run.stdout)?.[0] ?? known.get(name) ?? name);
      transcript.push({ step, facts: isJson ? jsonFacts(step, run) : textFacts(step, run, place.path) });
    }
    return transcript;
  } finally {
    await place.clear();
  }
}

async function playWait(step: string, daemons: ReadonlyMap<string, Daemon>): Promise<void> {
  const office = daemons.get('office') as Daemon;
  if (step === 'wait for the apps of clinic-7') return untilAppsAreReported(daemons);
  if (step === 'wait for the hold of clinic-7') return untilHeld(office);
  if (step === 'wait until no member is silent') return untilNoMember(office, isSilent);
  await untilAtRest(daemons, /^wait for (\S+) to lead$/.exec(step)?.[1]);
  if (step === 'wait') await untilAppsAreReported(daemons);
  // `grove peers` takes `program` from the members' reports.
  if (step.endsWith('report') || step === 'wait') await untilNoMember(office, hasNotReported);
}

interface ListedMember {
  readonly state: string;
  readonly heard_at: string | null;
}

const hasNotReported = ({ state, heard_at }: ListedMember) => heard_at === null && state !== 'revoked';

/**
 * In the leader's first minute, `rollout` lists the re-invited `spare` as `silent`, without `actions`. The
 * recording and the replay both wait for that minute to end, so that a fast machine and a slow one print the
 * same.
 */
const isSilent = ({ state }: ListedMember) => state === 'silent';

async function untilNoMember(leader: Daemon, matches: (member: ListedMember) => boolean): Promise<void> {
  const matching = async () => {
    const { members } = (await leader.ask('rollout')) as unknown as { members: ListedMember[] };
    return members.filter(matches);
  };
  await vi.waitFor(async () => expect(await matching()).toEqual([]), { timeout: deadlineMs, interval: 100 });
}

async function untilHeld(leader: Daemon): Promise<void> {
  const apps = async () => ((await leader.ask('members', 'clinic-7')) as { apps: unknown[] }).apps;
  const held = expect.objectContaining({ state: 'held' });
  await vi.waitFor(async () => expect(await apps()).toContainEqual(held), {
    timeout: deadlineMs,
    interval: 100,
  });
}

/** What a publish says of a param's followers depends on the site's report. */
async function untilAppsAreReported(daemons: ReadonlyMap<string, Daemon>): Promise<void> {
  const apps = (await daemons.get('clinic-7')?.ask('apps', 'list')) as { app: string }[];
  const unreported = async () => {
    const fleet = await daemons.get('office')?.ask('apps', 'fleet');
    const reported = (fleet as { apps: typeof apps }).apps;
    return apps.filter(({ app }) => !reported.some((known) => known.app === app));
  };
  await vi.waitFor(async () => expect(await unreported()).toEqual([]), {
    timeout: deadlineMs,
    interval: 100,
  });
}

const printed = [
  ['invite', /grove1:[^\s"]+/],
  ['token', /grovetoken1:[^\s"]+/],
] as const;

/** With the width that the program passes when it has no terminal. */
async function piped({ runCtl }: Programs, argv: readonly string[], env: CtlIo['env']): Promise<CtlRun> {
  const [stdout, stderr]: [string[], string[]] = [[], []];
  const exitCode = await runCtl(argv, {
    stdout: { write: (text) => stdout.push(text) },
    stderr: { write: (text) => stderr.push(text) },
    stdin: (async function* () {})(),
    env,
    columns: 80,
  });
  return { exitCode, stdout: stdout.join(''), stderr: stderr.join('') };
}

interface Status {
  readonly is_member: boolean;
  readonly current_seq: number;
  readonly leader_fp: string;
}

async function statusOf(daemon: Daemon | undefined): Promise<Status> {
  return (await daemon?.ask('grove', 'status')) as unknown as Status;
}

/** Until the members have one version, and no app has anything left to do. */
async function untilAtRest(daemons: ReadonlyMap<string, Daemon>, leader = 'office'): Promise<void> {
  const busy = async () => {
    const members = (await Promise.all([...daemons.values()].map(statusOf))).filter(
      ({ is_member }) => is_member,
    );
    const site = daemons.get('clinic-7');
    const states = [await site?.ask('apps', 'list'), await site?.ask('grove', 'mappings')].flat() as {
      state: string;
      last_error: string | null;
    }[];
    return [
      ...members.filter(
        ({ current_seq, leader_fp }) =>
          current_seq !== members[0]?.current_seq || leader_fp !== daemons.get(leader)?.fingerprint,
      ),
      ...states.filter(
        ({ state, last_error }) =>
          !['idle', 'in-sync'].includes(state) && !(state === 'pending' && last_error !== null),
      ),
    ];
  };
  await vi.waitFor(async () => expect(await busy()).toEqual([]), { timeout: deadlineMs, interval: 100 });
}
