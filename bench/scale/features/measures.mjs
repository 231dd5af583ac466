/** The rows of the part `features`. Each step gets one fleet, and the number of the round. */
import assert from 'node:assert/strict';
import { createEphemeralIdentity, createNodeSigner } from '../../../src/node/transport/index.ts';
import { released } from '../../lib/builds.mjs';
import { lookForLostAnswer, openApps } from '../commands/page.mjs';
import { until } from '../leaders.mjs';
import { followByLibrary, followRaw } from './followers.mjs';

export const statusLines = [
  { app: 'backup', text: 'last good 9 Jan 02:41, 38 MB' },
  { app: 'postgresql', text: 'PostgreSQL 17.6, 120 MB' },
];
const flags = Array.from({ length: 20 }, (_, number) => `flag-${number}`);
const versionsReverted = 18;
const once = { rounds: 1 };

export async function fillGrove({ leader }) {
  const set = ['note', ...flags].map((name) => ({ name, kind: 'text', value: 'first' }));
  await leader.ask('/grove/params/apply', { set, accept: ['holding'] });
  for (const group of ['north', 'newcomers']) await leader.ctl('group', 'add', group);
  await leader.ctl('set', 'ntp-server', 'north.example.org', '--on', 'north');
}

/** The looks come first, while all reports are of the newest version. `invite` makes the groves larger. */
export async function measureFeatures(timed) {
  for (const measure of [looks, trials, following, history, membership]) await measure(timed);
}

const publish = ({ leader }, name, value) => leader.ask('/grove/params/set', { name, value });
const seqOf = async ({ leader }) => (await leader.ask('/grove/status')).current_seq;

async function looks(timed) {
  const showsStatus = (words) => async (fleet) => {
    const command = await fleet.leader.ctl(...words);
    const isShown = JSON.stringify(command.answer).includes(statusLines[0].text);
    assert.equal(isShown, fleet.build !== released, `the status line in ${words.join(' ')}`);
    return command;
  };
  await timed('the page: the first view of apps', ({ leader }) => openApps(leader), once);
  await timed('the page: the view of apps', ({ leader }) => openApps(leader));
  await timed('`members NAME`', showsStatus(['members', 'site-2']));
  await timed('the first `apps fleet APP`', showsStatus(['apps', 'fleet', 'backup']), once);
  await timed('`apps fleet APP`', showsStatus(['apps', 'fleet', 'backup']));
}

/** The release has no prefixes in a wave. */
function tryOn({ leader, build }, wave, name, value) {
  const known = build === released ? wave.split(':')[1] : wave;
  return leader.ctl('set', name, value, '--try-on', known, '--bake', '1h');
}

const abort = ({ leader }) => leader.ctl('trial', 'abort');

async function abortOnSite(fleet) {
  const { answer } = await fleet.leader.ctl('trial');
  assert.match(JSON.stringify(answer), /"site-1"/, 'the running site is the canary');
  await abort(fleet);
}

async function trials(timed) {
  for (const wave of ['name:site-1', 'count:1'])
    await timed(
      `\`set --try-on ${wave}\``,
      (fleet, round) => tryOn(fleet, wave, 'ntp-server', `${wave.split(':')[0]}-${round}.example.org`),
      { after: abortOnSite },
    );
  await timed(
    'the same for a value that only scripts read',
    (fleet, round) => tryOn(fleet, 'count:1', 'note', `tried ${round}`),
    { isNew: true, after: abort },
  );
}

async function following(timed) {
  const onMember = { on: 'member', isNew: true };
  await timed(
    'member: a change that no program follows',
    (fleet, round) => publish(fleet, 'note', `${round}`),
    {
      on: 'member',
    },
  );
  const ways = [
    ['the socket', followRaw, flags],
    ['`grove-node/follow`', followByLibrary, flags],
    ['a pattern', followRaw, ['flag-*']],
  ];
  for (const [index, [way, follow, names]] of ways.entries()) {
    const programs = new Map();
    const start = async (fleet, round) => {
      const program = { values: null };
      programs.set(fleet, program);
      program.stop = await follow(fleet.socket, `shop-${index}-${round}`, names, (values) => {
        program.values = values;
      });
      await until('the program has its values', () => program.values !== null);
    };
    const change = async (fleet, round) => {
      const value = `${way} ${round}`;
      await publish(fleet, flags[0], value);
      await until('the program has the change', () => programs.get(fleet).values[flags[0]] === value);
    };
    const after = (fleet) => programs.get(fleet).stop();
    await timed(`member: ${flags.length} values for a new program, by ${way}`, start, { ...onMember, after });
    await timed(`member: a change, by ${way}`, change, { ...onMember, before: start, after });
    if (names !== flags)
      await timed(
        "a new flag's trial, which finds its canary by the pattern",
        (fleet, round) => tryOn(fleet, 'count:1', `flag-new-${round}`, 'on'),
        { isNew: true, before: start, after: (fleet) => abortOnSite(fleet).then(() => after(fleet)) },
      );
  }
  const env = ({ member, socket }) => member.ctl('env', '--socket', socket, '--follow', 'flag-*');
  await timed('member: `env`', async (fleet) => void (await env(fleet)), onMember);
  await timed('`env` and the member together', env, onMember);
}

async function history(timed) {
  await timed('`set` and `wait` by `grove-node/client`', ({ leader }, round) =>
    leader.publishAsClient(`client-${round}.example.org`),
  );
  const seen = new Map();
  // The node caches what it has read of a version, so each round gets new versions.
  const publishUnseen = (count) => async (fleet) => {
    const seq = await seqOf(fleet);
    seen.set(fleet, seq);
    for (let version = 1; version <= count; version += 1)
      await publish(fleet, 'note', `after ${seq + version}`);
  };
  await timed(
    `\`revert\` over ${versionsReverted} versions`,
    (fleet) => fleet.leader.ctl('revert', `${seen.get(fleet)}`),
    { before: publishUnseen(versionsReverted) },
  );
  const look = (fleet) => lookForLostAnswer(fleet.leader);
  const lost = { isNew: true, before: publishUnseen(1) };
  await timed('the page: the first look into the history after a lost answer', look, { ...lost, ...once });
  await timed('the page: a later look', look, lost);
}

async function membership(timed) {
  const labelAt = (round) => (round === 0 ? 'site-2' : `renamed-${round}`);
  await timed('`group add`', ({ leader }) => leader.ctl('group', 'add', 'north', 'site-2'), {
    after: ({ leader }) => leader.ctl('group', 'remove', 'north', 'site-2'),
  });
  await timed('`rename`', ({ leader }, round) => leader.ctl('rename', labelAt(round), labelAt(round + 1)));
  const createToken = ({ leader }) =>
    leader.ctl('token', 'create', '--group', 'sites', '--group', 'newcomers');
  const withdrawTokens = async ({ leader }) => {
    const tokens = await leader.ask('/grove/token/list');
    for (const { id, state } of tokens) if (state === 'valid') await leader.ctl('token', 'withdraw', id);
  };
  await timed('`token create --group`', createToken, { after: withdrawTokens });
  await timed(
    "`set --on` a token's empty group",
    ({ leader }, round) => leader.ctl('set', 'ntp-server', `new-${round}.example.org`, '--on', 'newcomers'),
    { before: createToken, after: withdrawTokens },
  );
  await timed('`invite --group`', ({ leader }, round) => {
    const { fingerprint } = createNodeSigner(createEphemeralIdentity());
    return leader.ctl('invite', fingerprint, `invited-${round}`, '--group', 'sites');
  });
}
