/** What a connection that only reads gets, and `seedling-ctl env`. */
import { describe, expect, it } from 'vitest';
import { type FollowedNode, followedNode, never, pass, refusing, secret } from './followed-node.ts';

const read = async (world: FollowedNode, follow: string, name = 'shop') => {
  const { stdout, stderr } = await world.env('--json', '--name', name, '--follow', follow);
  return JSON.parse(stdout || stderr);
};

// g[verify follow.readers]
describe('a reader', () => {
  it('gets what its program has accepted, and the values that the program does not follow at once', async () => {
    const world = await followedNode();
    await world.start({ follow: ['mode', 'flag-*'] }, (values) => (values?.['flag-a'] ? never() : undefined));
    const reader = await world.start({ follow: ['mode', 'flag-*', 'motd'], answer: false });
    const unnamed = await world.start({ name: null, follow: ['flag-*'], answer: false });
    await world.publish('flag-a', 'on');
    await world.publish('motd', 'hello');
    expect(reader.offered).toEqual([{ mode: 'one' }, { mode: 'one', motd: 'hello' }]);
    expect(unnamed.offered).toEqual([{}, { 'flag-a': 'on' }]);
  });

  it("gets the node's values while its program is stopped, except those that the program has refused", async () => {
    const world = await followedNode(['db-password']);
    await world.publish('db-password', 'Xq7vK2zzPw9rT4mm', secret);
    const follow = ['mode', 'db-password', 'flag-*'];
    const replica = await world.start({ follow }, refusing('bad'));
    const reader = await world.start({ follow, answer: false });
    await world.publish('mode', 'bad');
    await world.publish('flag-a', 'bad');
    replica.stop();
    await pass(11_000);
    await world.publish('db-password', 'Zz3wN6bbHc5dF1gg', secret);
    await world.publish('flag-b', 'on');
    const values = { mode: 'one', 'db-password': 'Zz3wN6bbHc5dF1gg', 'flag-b': 'on' };
    expect(reader.runs).toEqual(values);
    expect(JSON.stringify(reader.offered)).not.toContain('bad');
    await world.restart();
    expect(await read(world, follow.join())).toEqual(values);
    expect(await read(world, 'mode', 'other')).toEqual({ mode: 'bad' });
    await world.publish('mode', 'two');
    expect(await read(world, 'mode')).toEqual({ mode: 'two' });
  });

  it('gets no refused value that is published again later, until the program has accepted it', async () => {
    const world = await followedNode();
    const follow = ['mode', 'flag-*'];
    const replica = await world.start({ follow }, refusing('bad'));
    for (const name of ['mode', 'flag-a']) await world.publish(name, 'bad');
    await world.node.request('/grove/params/unset', { name: 'flag-a' });
    await world.publish('mode', 'two');
    await world.publish('flag-b', 'on');
    replica.stop();
    await pass(11_000);
    for (const name of ['mode', 'flag-a']) await world.publish(name, 'bad');
    expect(await read(world, follow.join())).toEqual({ mode: 'two', 'flag-b': 'on' });

    const mended = await world.start({ follow });
    await world.publish('mode', 'three');
    mended.stop();
    await pass(11_000);
    await world.publish('mode', 'bad');
    expect(await read(world, 'mode')).toEqual({ mode: 'bad' });
  });

  it('keeps a flag whose removal the program has refused', async () => {
    const world = await followedNode();
    await world.publish('flag-a', 'on');
    const replica = await world.start({ follow: ['flag-*'] }, (values) =>
      values?.['flag-a'] ? undefined : 'no flag',
    );
    await world.node.request('/grove/params/unset', { name: 'flag-a' });
    await pass(0);
    replica.stop();
    await pass(11_000);
    expect(await read(world, 'flag-*')).toEqual({ 'flag-a': 'on' });
  });

  it('gets no last accepted secret that the socket has stopped granting', async () => {
    const world = await followedNode(['db-password']);
    await world.publish('db-password', 'Xq7vK2zzPw9rT4mm', secret);
    const replica = await world.start({ follow: ['db-*'] }, refusing('bad'));
    await world.node.request('/grove/params/unset', { name: 'db-password' });
    await world.publish('db-password', 'bad', { kind: 'text' });
    replica.stop();
    await pass(11_000);
    await world.restart([]);
    expect(await read(world, 'db-*')).toEqual({});
  });

  it("waits ten seconds at most for a program that ran before the node's restart", async () => {
    const world = await followedNode();
    await world.start({}, refusing('bad'));
    await world.publish('mode', 'bad');
    await world.restart();
    const reader = await world.start({ answer: false });
    await pass(8_000);
    expect(reader.offered).toEqual([]);
    await pass(3_000);
    expect(reader.offered).toEqual([{ mode: 'one' }]);
  });

  it('that does not read costs the node one line, and gets the newest set when it reads again', async () => {
    const world = await followedNode();
    const reader = await world.start({ follow: ['mode', 'MODE', '_mode', 'mode_'], answer: false });
    reader.socket.pause();
    for (let digit = 0; digit <= 9; digit += 1) await world.publish('mode', String(digit).repeat(60_000));
    reader.socket.resume();
    await pass(2_000);
    expect(reader.runs?.mode?.[0]).toBe('9');
    expect(reader.offered.length).toBeLessThan(7);
  });
});

describe('`env`', () => {
  it('prints variables for a shell', async () => {
    const world = await followedNode();
    await world.publish('flag-motd', "it's $HOME");
    expect(await world.env('--follow', 'mode, flag-*,')).toMatchObject({
      exitCode: 0,
      stdout: "MODE='one'\nFLAG_MOTD='it'\\''s $HOME'\n",
    });
  });

  it.each([
    ['constructor', 'this node has no value for constructor'],
    ['flag*', '"flag*" in the first line is neither a name nor a pattern'],
    ['flag-*', 'would both become FLAG_A'],
    ['db-root', 'db-root is a secret that this socket does not grant'],
  ])('ends with 1 for %s, and prints no value', async (follow, words) => {
    const world = await followedNode();
    await world.publish('flag-a', 'on');
    await world.publish('flag-A', 'off');
    await world.publish('db-root', 'Rr8uJ3yyQe1nB6cc', secret);
    expect(await world.env('--follow', follow)).toEqual({
      exitCode: 1,
      stdout: '',
      stderr: expect.stringContaining(words),
    });
  });
});
