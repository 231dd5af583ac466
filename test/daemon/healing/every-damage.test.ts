/**
 * Each page of a member's database, and each file of its directory, is damaged in turn: a seeded sample, and
 * all in a long run.
 */
import { readdirSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { isLongRun, longRun } from '../../long-run.ts';
import {
  leaderAndSite,
  overwrite,
  pageBytes,
  recorded,
  snapshotOf,
  usedPages,
  zeroPageUnderNode,
} from './site.ts';

const timeout = 1_800_000;

async function sampleOf<Case>(cases: readonly Case[], count: number): Promise<readonly Case[]> {
  return isLongRun
    ? cases
    : ((
        await fc.sample(fc.shuffledSubarray([...cases], { minLength: count, maxLength: count }), {
          numRuns: 1,
        })
      )[0] ?? []);
}

type Site = Awaited<ReturnType<typeof leaderAndSite>>;

/**
 * The site is off while the leader publishes release 3. It comes back with its apps, and never runs release 1
 * again.
 */
async function expectToComeBack(
  grove: Site,
  putBack: () => void,
  what: string,
  damage: () => void,
): Promise<void> {
  putBack();
  damage();
  const site = await grove.start();
  const early = grove.read('route.conf');
  await grove.expectBack(site, '3').catch((cause) => {
    throw new Error(`${what}: ${JSON.stringify([site.control.status().problems, grove.rowOf()])}`, { cause });
  });
  expect([what, site.fingerprint, early, grove.read('route.conf')]).toEqual([
    what,
    grove.site.fingerprint,
    '2',
    '3',
  ]);
  expect([what, grove.runs().filter((release) => release !== '2')]).toEqual([what, ['3']]);
  expect((await site.attempt('status')).exitCode, what).toBe(0);
  await site.close();
}

// g[verify healing.found] g[verify healing.salvage]
it('a member comes back whichever page of its database is zeros', { timeout }, async () => {
  const grove = await leaderAndSite();
  await grove.site.close();
  await grove.leader.run('set', 'release', '3');
  const putBack = snapshotOf(grove.dataDir, grove.machine);
  const path = join(grove.dataDir, 'grove.db');
  for (const page of await sampleOf(usedPages(path), 5))
    await expectToComeBack(grove, putBack, `page ${page + 1}`, () =>
      overwrite(path, Buffer.alloc(pageBytes), page * pageBytes),
    );
});

// In a short run, `healing.test.ts` shows this for one page.
longRun.it('a running member takes the next version whichever page becomes zeros', { timeout }, async () => {
  const grove = await leaderAndSite();
  await grove.site.close();
  const putBack = snapshotOf(grove.dataDir, grove.machine);
  const path = join(grove.dataDir, 'grove.db');
  let release = '2';
  for (const page of usedPages(path)) {
    putBack();
    const site = await grove.start();
    await grove.expectBack(site, release);
    await recorded(site, release);
    zeroPageUnderNode(path, page);
    release = `page-${page + 1}`;
    await grove.leader.run('set', 'release', release);
    await grove.expectBack(site, release);
    await site.close();
  }
});

const damages = {
  empty: (path: string) => truncateSync(path),
  garbage: (path: string) => writeFileSync(path, Buffer.alloc(Math.max(48, statSync(path).size), 0xa5)),
  missing: (path: string) => rmSync(path),
};

// g[verify healing.two-copies] g[verify healing.made-again] g[verify healing.key]
it('a member comes back from a power cut whichever file is empty, garbage or missing', {
  timeout,
}, async () => {
  const grove = await leaderAndSite();
  await recorded(grove.site, '2');
  const putBack = snapshotOf(grove.dataDir, grove.machine);
  const files = readdirSync(grove.dataDir, { recursive: true, encoding: 'utf8' }).filter((name) =>
    statSync(join(grove.dataDir, name)).isFile(),
  );
  await grove.site.close();
  await grove.leader.run('set', 'release', '3');
  const cases = files.flatMap((file) =>
    Object.entries(damages).map(([how, damage]) => ({ file, how, damage })),
  );
  const always = ['apps.key empty', 'oi.key garbage', 'local.key garbage', 'lock.db garbage'];
  const named = cases.filter(({ file, how }) => always.includes(`${file} ${how}`));
  expect(named).toHaveLength(always.length);
  for (const { file, how, damage } of new Set([...named, ...(await sampleOf(cases, 3))]))
    await expectToComeBack(grove, putBack, `${file} is ${how}`, () => damage(join(grove.dataDir, file)));
});
