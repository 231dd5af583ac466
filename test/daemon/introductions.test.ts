/** A whole node that asks at an address where a key answers that it does not know, and one that is asked. */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { startNode } from '../../src/daemon/node.ts';
import { signedPayloadOf } from '../../src/node/operator/grove-view.ts';
import type { Introduction } from '../../src/node/ports/index.ts';
import { lineBytesMax, utf8Bytes } from '../../src/node/protocol/index.ts';
import { createEndpoint, createEphemeralIdentity, createGroveLinks } from '../../src/node/transport/index.ts';
import { introductionAlpn } from '../../src/node/transport/introductions.ts';
import { ctl, temporaryDirectory } from '../cli/ctl.ts';

const listen = ['127.0.0.1:0'];
const soon = (check: () => unknown) => vi.waitFor(check, { timeout: 40_000, interval: 20 });

function directory(): string {
  const { path, remove } = temporaryDirectory();
  onTestFinished(remove);
  return path;
}

describe.each([true, false])('with quic %s', (quic) => {
  async function start(dataDir = directory()) {
    const node = await startNode({ dataDir, listen, quic });
    onTestFinished(() => node.close());
    const json = async (...words: readonly string[]) =>
      JSON.parse((await ctl(['--data-dir', dataDir, '--json', ...words])).stdout);
    return { ...node, dataDir, address: node.listening[0] ?? '', json };
  }

  async function stranger() {
    const endpoint = await createEndpoint({ identity: createEphemeralIdentity(), listen, quic });
    onTestFinished(() => endpoint.close());
    return endpoint;
  }

  // g[verify dial.introduction] t[verify link.introduction]
  it('a site sends an unknown key nothing, and takes only a signed version that lists them both', async () => {
    const [office, joiner, hub] = await Promise.all([start(), start(), stranger()]);
    await office.json('grove', 'init', '--label', 'office');
    await joiner.json(
      'grove',
      'join',
      (await office.json('grove', 'invite', joiner.fingerprint, 'site')).invite,
    );
    await joiner.close();
    const lineAfter = async (...words: readonly string[]) => {
      await office.json(...words);
      const signed = signedPayloadOf(office.served);
      return JSON.stringify({ type: 'version', ...(signed.ok && signed.value) });
    };
    const withoutHub = await lineAfter('set', 'greeting', 'hello');
    const good = await lineAfter('grove', 'invite', hub.fingerprint, 'hub');
    const withoutSite = await lineAfter('grove', 'revoke', 'site');
    await office.close();

    const site = await start(joiner.dataDir);
    const seen = { line: '', streams: 0, closed: 0, address: '' };
    hub.register({
      alpn: introductionAlpn,
      trust: () => null,
      connectionsMax: 2,
      streamsPerConnectionMax: 1,
      accept: (connection) => {
        connection.onStream(() => (seen.streams += 1));
        connection.onClosed(() =>
          Object.assign(seen, { closed: seen.closed + 1, address: connection.address }),
        );
        connection.openStream('unidirectional')?.write(utf8Bytes(`${seen.line}\n`));
      },
    });
    const show = async (line: string) => {
      Object.assign(seen, { line, closed: 0 });
      await site.json('grove', 'peers', 'add', hub.fingerprint, hub.listening[0] ?? '');
      await soon(() => expect(seen.closed).toBeGreaterThan(0));
    };
    const tooLong = good.replace('hello', 'x'.repeat(lineBytesMax));
    for (const line of ['no message', tooLong, withoutHub, withoutSite, good.replace('hello', 'forged')]) {
      await show(line);
      expect(site.control.status()).toMatchObject({ state: 'following', current_seq: 2 });
    }
    await show(good);
    await soon(async () =>
      expect(await site.json('grove', 'peers')).toContainEqual(
        expect.objectContaining({ label: 'hub', addresses: hub.listening }),
      ),
    );
    expect(seen.streams).toBe(0);
    // Over TCP, other dials begin with the port at which the node listens.
    if (!quic) expect(seen.address).toBe('127.0.0.1:0');
  });

  // g[verify dial.introduction]
  it('a hub shows its version to a member, and neither to a stranger nor to a former member', async () => {
    const [hub, site] = await Promise.all([start(), stranger()]);
    await hub.json('grove', 'init', '--label', 'hub');
    // With a recovery key the trust gate lets former members in.
    await hub.json('grove', 'recovery-key', 'create', `${directory()}/recovery.key`);
    const links = createGroveLinks(site);
    const ask = () => new Promise<Introduction>((resolve) => links.askIntroduction?.(hub.address, resolve));
    expect(await ask()).toMatchObject({ line: null, bytes: 0 });
    await hub.json('grove', 'invite', site.fingerprint, 'site');
    expect(new TextDecoder().decode((await ask()).line ?? undefined)).toContain(site.fingerprint);
    await hub.json('grove', 'revoke', 'site');
    expect(await ask()).toMatchObject({ line: null, bytes: 0 });
  });
});
