/**
 * Rare tasks on the page: signing in again, joining without an invite, accepting a version far ahead, and a
 * bug report.
 */
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { gunzipSync } from 'node:zlib';
import { describe, expect } from 'vitest';
import type { Json } from '../../src/node/protocol/types.ts';
import { createEphemeralIdentity, loadIdentity } from '../../src/node/transport/index.ts';
import { hostileEndpoint, openLink, signedBy, versionLine } from '../processes/hostile-peer.ts';
import type { Daemon } from '../processes/support.ts';
import { pageAddress } from './browser.ts';
import { growGrove, startInspected } from './nodes.ts';
import { pageTest as it } from './page-test.ts';

const ahead = 2_000_000;

describe('the page', () => {
  it('opens again when the whole address from `seedling-ctl inspect` is pasted where it asks for the token', async ({
    place,
    browser,
  }) => {
    const [node] = await growGrove(place, ['clinic-1']);
    const page = await browser.open(node);
    await page.evaluate(() => fetch('/session', { method: 'DELETE' }));
    await page.getByRole('heading', { name: 'This page has no session' }).waitFor();
    await page.getByLabel('Token').fill(`The page: ${pageAddress(node)}`);
    await page.getByRole('button', { name: 'Open' }).click();
    await node.ask('grove', 'param', 'set', 'greeting', 'kia ora');
    await page.locator('.top .number', { hasText: 'version 2' }).waitFor();
    browser.forget(/401/);
  });

  it('joins a node with an address and fingerprints, where there is no invite', async ({
    place,
    browser,
  }) => {
    const [leader] = await growGrove(place, ['clinic-1']);
    const node = await startInspected(place, 'b');
    await leader.ask('grove', 'invite', node.fingerprint, 'clinic-2');
    const page = await browser.open(node);
    await page.getByRole('button', { name: 'Join with an invite…' }).click();
    await page.getByText('There is no invite').click();
    await page.getByLabel('Address of a member').fill(leader.listening[0]);
    await page.getByLabel('Fingerprint of that member').fill(leader.fingerprint);
    await page.getByRole('button', { name: 'Join', exact: true }).click();
    await page.getByRole('alert').waitFor();
    await page.getByLabel('Fingerprint of the leader').fill(leader.fingerprint);
    await page.getByRole('button', { name: 'Join', exact: true }).click();
    await page.locator('.top .number', { hasText: 'member' }).waitFor();
  });

  it('lists changes of settings apart from link events', async ({ clinics, browser }) => {
    const page = await browser.open(clinics.leader, { view: 'node' });
    await page.locator('[data-event="grove.payload-applied"]').first().waitFor();
    expect(await page.locator('[data-event="grove.peer-connected"]').count()).toBe(0);
    await page.getByLabel('Links and routine too').check();
    await page.locator('[data-event="grove.peer-connected"]').first().waitFor();
  });

  it('saves a debug bundle, without a value', async ({ clinics, browser }) => {
    const { leader } = clinics;
    await leader.ask('grove', 'param', 'set', 'greeting', 'a value that stays here');
    const page = await browser.open(leader, { view: 'node' });
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      page.getByRole('link', { name: 'Save a debug bundle' }).click(),
    ]);
    expect(download.suggestedFilename()).toMatch(/^seedling-debug-.*\.tar\.gz$/);
    const archive = gunzipSync(readFileSync(await download.path())).toString();
    for (const name of ['state.json', 'actors.json', 'events.ndjson', 'greeting'])
      expect(archive).toContain(name);
    expect(archive).not.toContain('a value that stays here');
  });

  it('accepts a version with a number far ahead only after the operator typed that number', async ({
    place,
    browser,
  }) => {
    const [leader, member] = await growGrove(place, ['clinic-1', 'clinic-2']);
    const seq = await sendFarAhead(leader, member);
    const page = await browser.open(member);
    const problem = page.locator('[data-problem="seq-jump"]');
    await problem.locator('h2', { hasText: 'A version is far ahead' }).waitFor();
    await problem.getByRole('button', { name: 'Take that version…' }).click();
    await page.getByLabel('Version', { exact: true }).fill(String(seq + 1));
    await page.getByRole('button', { name: 'Take it' }).click();
    await page.getByRole('alert').waitFor();
    expect(await member.ask('grove', 'status')).toMatchObject({ current_seq: seq - ahead });
    await page.getByLabel('Version', { exact: true }).fill(String(seq));
    await page.getByRole('button', { name: 'Take it' }).click();
    await page.locator('.top .number', { hasText: `version ${seq}` }).waitFor();
    await problem.waitFor({ state: 'detached' });
  });
});

describe('the address with the token', () => {
  it('opens the page also when it is clicked on the page of another site', async ({ place, browser }) => {
    const node = await startInspected(place, 'a');
    const site = createServer((_request, response) => {
      response.setHeader('content-type', 'text/html');
      response.end(
        `<!doctype html><title>A ticket</title><a href="${pageAddress(node)}">the page of clinic-1</a>`,
      );
    });
    await new Promise<void>((resolve) => site.listen(0, '127.0.0.1', resolve));
    try {
      // To a browser, localhost is another site than 127.0.0.1.
      const page = await browser.openAt(`http://localhost:${(site.address() as AddressInfo).port}/`);
      await page.getByRole('link').click();
      await page.locator('.feed.live').waitFor();
      browser.forget(/favicon|404/);
    } finally {
      site.close();
    }
  });
});

/**
 * The leader's own key signs it, and another member brings it. Resolves with its number when the member has
 * set it aside.
 */
async function sendFarAhead(leader: Daemon, member: Daemon): Promise<number> {
  const insider = createEphemeralIdentity();
  await leader.ask('grove', 'invite', insider.fingerprint, 'clinic-3');
  const watch = await member.follow('');
  await watch.event(({ type, seq }) => type === 'grove.payload-applied' && seq === 3, 'the third member');
  const { payload } = (await leader.ask('grove', 'payload')) as {
    readonly payload: { readonly [field: string]: Json } & { readonly seq: number };
  };
  const status = (await member.ask('grove', 'status')) as { readonly [field: string]: Json };
  const endpoint = await hostileEndpoint(insider);
  const [address] = member.listening;
  const link = await openLink(endpoint, { address, fingerprint: member.fingerprint });
  link.send(
    JSON.stringify({
      type: 'hello',
      grove_id: status.grove_id,
      our_seq: status.current_seq,
      our_payload_hash: status.payload_hash,
      our_role: 'follower',
      our_fingerprint: insider.fingerprint,
      protocol_version: 2,
      large: true,
      nonce: 77,
    }),
  );
  const seq = payload.seq + ahead;
  link.send(versionLine(signedBy(loadIdentity(leader.dataDir), { ...payload, seq })));
  await watch.event(({ type }) => type === 'grove.payload-rejected', 'a payload that is set aside');
  await link.close();
  await endpoint.close();
  return seq;
}
