/** Sources on their way between whole nodes in memory. */
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { EarlierSources } from '../../../../src/deploy/files/actors/earlier-sources.ts';
import {
  encodeFileFrame,
  type HeldSource,
  pinOfSource,
  readFileFrame,
  withUses,
} from '../../../../src/deploy/rules.ts';
import {
  hexNoise,
  type MadeSource,
  madeSource,
  noise,
} from '../../../../src/simulation/world/made-source.ts';
import { refOf, SimulatedBlocks } from '../../../../src/simulation/world/simulated-blocks.ts';
import { signedValue } from '../../../../src/simulation/world/simulated-signers.ts';
import { type NodeOptions, TestGrove, type TestNode } from '../../../actors/test-grove.ts';

let grove: TestGrove;
beforeEach(() => {
  grove = new TestGrove();
});
afterEach(() => grove.close());

const files = { till: noise('till', 600_000), logo: noise('logo', 5_000), empty: noise('', 0) };
const first = madeSource(files);
const second = madeSource({ ...files, logo: noise('new logo', 5_000) });

class Site {
  readonly node: TestNode;
  readonly blocks: SimulatedBlocks;
  sentBytes = 0;

  constructor(node: TestNode, blocks: SimulatedBlocks) {
    this.node = node;
    this.blocks = blocks;
    node.transport.onFrame = (frame) => {
      this.sentBytes += frame.length;
      return frame;
    };
  }

  upload({ ref, objects }: MadeSource): void {
    this.node.system.sources.beginUpload(ref);
    for (const bytes of objects) this.node.system.sources.put(refOf(bytes).sha256, bytes);
  }

  async name({ ref }: MadeSource): Promise<void> {
    const set = [{ name: 'app-kiosk', kind: 'app' as const, value: signedValue(`ana ${pinOfSource(ref)}`) }];
    expect(await this.node.change({ kind: 'params', set, unset: [] }, { force: true })).toMatchObject({
      ok: true,
    });
    grove.advance(100);
  }

  want(...sources: readonly MadeSource[]): void {
    this.node.system.sources.want(
      'test',
      sources.map(({ ref }) => ref),
    );
  }

  has({ objects }: MadeSource): boolean {
    expect(this.node.context.restarts).toBe(0);
    return objects.every((bytes) => this.blocks.read(refOf(bytes).sha256) !== null);
  }

  obstacle({ ref }: MadeSource) {
    return this.node.system.sources.stateOf(ref).obstacle;
  }
}

/** The first site leads. In a `chain`, each site reaches only the one before and the one after it. */
async function sites(
  shape: 'mesh' | 'chain',
  count: number,
  options: (number: number) => NodeOptions = () => ({}),
) {
  const stores = new Map<number, SimulatedBlocks>();
  const blocksOf = (number: number) => {
    const blocks = stores.get(number) ?? new SimulatedBlocks();
    stores.set(number, blocks);
    return blocks;
  };
  const nodes = await grove.formed(count, (number) => ({ blocks: blocksOf(number), ...options(number) }));
  if (shape === 'chain') {
    for (const node of nodes)
      for (const far of nodes.slice(node.number + 1)) grove.network.cut(node.transport, far.transport);
    grove.advance(60_000);
  }
  return nodes.map((node) => new Site(node, blocksOf(node.number))) as [Site, Site, Site, Site];
}

async function published(...shape: Parameters<typeof sites>) {
  const all = await sites(...shape);
  all[0].upload(first);
  await all[0].name(first);
  return all;
}

// g[verify transfer.who-fetches] g[verify source.named] g[verify transfer.served]
it('only a member that needs a source fetches it, and of the next release only what has changed', async () => {
  const [leader, kiosk, other] = await published('mesh', 3);
  kiosk.want(first);
  grove.advance(1_000);
  expect([kiosk.has(first), other.blocks.objects.size]).toEqual([true, 0]);
  leader.sentBytes = 0;
  leader.upload(second);
  await leader.name(second);
  kiosk.want(second);
  grove.advance(1_000);
  expect(kiosk.has(second)).toBe(true);
  expect(leader.sentBytes).toBeLessThan(5_100 + second.ref.size);
});

// g[verify transfer.served]
it('a removed member gets no block while its link is still open', async () => {
  const [leader, kiosk] = await published('mesh', 2);
  // The kiosk does not hear of its removal, and the link is slow to close.
  for (const link of leader.node.transport.links) {
    vi.spyOn(link, 'send').mockReturnValue(true);
    vi.spyOn(link, 'close').mockReturnValue();
  }
  await leader.node.change({ kind: 'revoke', fp: kiosk.node.fingerprint });
  kiosk.want(first);
  grove.advance(500);
  expect(leader.sentBytes).toBeGreaterThan(0);
  expect(kiosk.blocks.objects.size).toBe(0);
});

it('two sources that are fetched together bring their shared blocks once', async () => {
  const [leader, kiosk] = await published('mesh', 2);
  leader.upload(second);
  kiosk.want(first, second);
  grove.advance(3_000);
  expect([kiosk.has(first), kiosk.has(second)]).toEqual([true, true]);
  expect(leader.sentBytes).toBeLessThan(1.05 * first.totalBytes);
});

// g[verify transfer.stream]
it('a link announces files in its first hello only', async () => {
  const [leader, older] = [grove.node(1, { blocks: new SimulatedBlocks() }), grove.node(2)];
  const site = new Site(leader, new SimulatedBlocks());
  const lines: string[] = [];
  for (const { transport } of [leader, older])
    transport.onSend = (line) => lines.push(Buffer.from(line).toString());
  await leader.found();
  await leader.change({ kind: 'invite', member: older.member });
  await older.join(leader);
  await site.name(first);
  grove.advance(10_000);
  expect(lines.filter((line) => line.includes('"files":true'))).toHaveLength(2);
});

// g[verify transfer.relayed] g[verify transfer.holder]
it('members without the app relay a source that the version names, and no other', async () => {
  const [leader, , , far] = await published('chain', 4);
  leader.upload(second);
  far.want(first, second);
  grove.advance(5_000);
  expect([far.has(first), far.has(second)]).toEqual([true, false]);
  expect(leader.sentBytes).toBeLessThan(1.05 * first.totalBytes);
});

it('a leader that lacks a source finds it three links away', async () => {
  const [leader, , , far] = await sites('chain', 4);
  far.upload(first);
  await leader.name(first);
  grove.advance(20_000);
  expect(leader.has(first)).toBe(true);
});

// g[verify transfer.news]
it('members that all lack a source do not wait for each other, and get it when it is uploaded', async () => {
  const all = await sites('mesh', 3);
  const [leader, kiosk] = all;
  await leader.name(first);
  for (const site of all) site.want(first);
  grove.advance(1_800_000);
  expect(kiosk.obstacle(first)).toEqual({ kind: 'no-holder' });
  expect(kiosk.sentBytes).toBeLessThan(15_000);
  leader.upload(first);
  grove.advance(5_000);
  expect(all.map((site) => site.has(first))).toEqual([true, true, true]);
});

// g[verify transfer.resumes] g[verify transfer.rate]
it.each([1, 2])(
  'a fetch ends although no link lasts for a whole block at the rate of node %i',
  async (capped) => {
    const [leader, kiosk] = await published('mesh', 2, (number) =>
      number === capped ? { files: { bytesPerSecond: 5_000 } } : {},
    );
    kiosk.want(first);
    let drops = 0;
    for (; drops < 20 && !kiosk.has(first); drops += 1) {
      grove.advance(30_000);
      for (const link of kiosk.node.transport.links) link.breakOff('the line dropped');
    }
    expect(kiosk.has(first)).toBe(true);
    expect(drops).toBeGreaterThan(3);
    expect(leader.sentBytes).toBeLessThan(1.1 * first.totalBytes);
  },
);

// g[verify transfer.wrong-bytes]
it.each([
  ['sends wrong bytes', (frame: Uint8Array) => frame.fill(0, 5)],
  ['claims a block and never sends it', (frame: Uint8Array) => (frame.length > 5 ? null : frame)],
])('a fetch leaves a peer that %s', async (_, lie) => {
  const [liar, honest, kiosk] = await published('mesh', 3);
  honest.upload(first);
  let lies = 0;
  liar.node.transport.onFrame = (frame) => {
    lies += Number(frame.length > 5);
    return lie(frame);
  };
  kiosk.want(first);
  grove.advance(200_000);
  expect(kiosk.has(first)).toBe(true);
  expect(lies).toBeGreaterThan(0);
  expect(lies).toBeLessThan(5);
});

// g[verify transfer.metered]
it('a metered member serves a peer only as its only link', async () => {
  const [leader, metered, other] = await sites('mesh', 3, (number) => ({ metered: number === 2 }));
  grove.network.cut(metered.node.transport, other.node.transport);
  metered.upload(first);
  await leader.name(first);
  grove.advance(60_000);
  expect(leader.has(first)).toBe(false);
  await other.node.stop();
  grove.advance(120_000);
  expect(leader.has(first)).toBe(true);
});

it('a leader fetches a block again that it finds damaged when a peer asks for it', async () => {
  const [leader, kiosk, other] = await published('mesh', 3);
  grove.network.cut(kiosk.node.transport, other.node.transport);
  other.upload(first);
  leader.blocks.objects.set(refOf(files.logo).sha256, new Uint8Array(5_000));
  kiosk.want(first);
  grove.advance(10_000);
  expect([leader.has(first), kiosk.has(first)]).toEqual([true, true]);
});

// g[verify blocks.room]
it('a member without room for the blocks fetches only the manifest, and says how much is missing', async () => {
  const [, kiosk] = await published('mesh', 2);
  kiosk.blocks.diskBytes = 200 * 2 ** 20 + first.ref.size + 605_000 - 1;
  kiosk.want(first);
  grove.advance(1_000);
  expect([kiosk.blocks.objects.size, kiosk.obstacle(first)]).toEqual([
    1,
    { kind: 'no-room', missingBytes: 1 },
  ]);
  kiosk.blocks.diskBytes += 1;
  grove.advance(31_000);
  expect([kiosk.has(first), kiosk.obstacle(first)]).toEqual([true, null]);
});

// g[verify blocks.collected]
it('a full store drops the blocks of earlier versions, but not while an upgrade may go back', async () => {
  const [leader] = await published('mesh', 1, () => ({ files: { storeBytesMax: 1 } }));
  leader.upload(second);
  grove.advance(600_000);
  leader.blocks.mayGoBack = true;
  await leader.name(second);
  expect([leader.has(first), leader.has(second)]).toEqual([true, true]);
  leader.blocks.mayGoBack = false;
  grove.advance(600_000);
  expect([leader.has(first), leader.has(second)]).toEqual([false, true]);
});

it('a full store keeps the previous release, although one of its blocks was stored first', async () => {
  const [leader] = await published('mesh', 1, () => ({ files: { storeBytesMax: first.totalBytes + 4_000 } }));
  const previous = madeSource({ till: files.till });
  for (const source of [previous, madeSource({ till: noise('new till', 5_000) })]) {
    const lacking = source.objects.filter((bytes) => !leader.blocks.has(refOf(bytes)));
    leader.upload({ ...source, objects: lacking });
    await leader.name(source);
  }
  expect([leader.has(first), leader.has(previous)]).toEqual([false, true]);
});

// g[verify blocks.collected]
describe('with less than 2 GiB free', () => {
  const releaseOf = (name: string) => madeSource({ till: noise(name, 5_000) });
  const [old, good, bad, fix] = [releaseOf('old'), releaseOf('good'), releaseOf('bad'), releaseOf('fix')];

  it('only a plain member drops old releases, and it keeps the one that it ran before', async () => {
    const all = await sites('mesh', 4);
    const [leader, standby, tight, roomy] = all;
    await leader.node.change({ kind: 'standby', add: true, fp: standby.node.fingerprint });
    for (const { blocks } of [leader, standby, tight]) blocks.diskBytes = 2 ** 31;
    // An app also wants its last good release, until a later one is confirmed.
    for (const wanted of [[old], [good], [bad, good], [fix, good]] as const) {
      leader.upload(wanted[0]);
      await leader.name(wanted[0]);
      for (const site of [tight, roomy]) site.want(...wanted);
      grove.advance(5_000);
    }
    for (const site of [tight, roomy]) site.want(fix);
    grove.advance(600_000);
    const held = (site: Site) => [old, good, bad, fix].map((source) => site.has(source));
    expect(held(tight)).toEqual([false, true, false, true]);
    expect([leader, standby, roomy].flatMap(held)).not.toContain(false);
  });

  it('a staging site keeps its own previous release, with all of its sources', () => {
    const source = (sha256: string) => ({ sha256, size: 1, app: 'app-shop', path: '' });
    // Each letter is a source. The other sites run `a`, and then go straight to `d`.
    const held = ['a a', 'abc bc', 'ad d', 'd d'].reduce<readonly HeldSource[]>((before, step) => {
      const [named = '', wanted] = step.split(' ');
      return withUses(before, [...named].map(source), new Set(wanted));
    }, []);
    expect(held.filter(({ use }) => use === 'previous').map(({ sha256 }) => sha256)).toEqual(['b', 'c']);
  });
});

// g[verify blocks.collected]
it('a leader holds few unpublished uploads in memory, and a full store keeps the blocks of all', async () => {
  const [leader] = await sites('mesh', 1, () => ({ files: { storeBytesMax: 1 } }));
  const { sources, uploads } = leader.node.system;
  const others = Array.from({ length: 10 }, (_, index) => madeSource({ till: noise(`${index}`, 100) }));
  sources.beginUpload(first.ref);
  for (const source of others) leader.upload(source);
  grove.advance(600_000);
  expect(sources.holdings.size).toBe(4);
  // The displaced upload goes on.
  for (const bytes of first.objects)
    await uploads.put(first.ref, { sha256: refOf(bytes).sha256, offset: 0, bytes });
  expect([first, ...others].map(({ ref }) => uploads.holds(ref))).not.toContain(false);
});

it('a disk that refuses blocks costs no traffic until it takes them again', async () => {
  const [leader, kiosk] = await published('mesh', 2);
  const put = vi.spyOn(kiosk.blocks, 'put').mockReturnValue({ kind: 'not-written', detail: 'read-only' });
  kiosk.want(first);
  grove.advance(300_000);
  expect(kiosk.obstacle(first)?.kind).toBe('not-written');
  expect(leader.sentBytes).toBeLessThan(2 * first.ref.size);
  put.mockRestore();
  grove.advance(31_000);
  expect(kiosk.has(first)).toBe(true);
});

it("a fetch stops when another program leaves less than the node's room", async () => {
  const [, kiosk] = await published('mesh', 2, () => ({ files: { bytesPerSecond: 20_000 } }));
  kiosk.want(first);
  grove.advance(3_000);
  kiosk.blocks.diskBytes = 100 * 2 ** 20;
  grove.advance(60_000);
  expect([kiosk.has(first), kiosk.obstacle(first)?.kind]).toEqual([false, 'no-room']);
});

it.each([
  ['receives', 1, 'put'],
  ['serves', 0, 'read'],
] as const)('a fetch goes on after the actor that %s has failed', async (_, index, method) => {
  const all = await sites('mesh', 2, () => ({ files: { bytesPerSecond: 200_000 } }));
  const source = madeSource({ ...files, till: noise('till', 2_000_000) });
  all[0].upload(source);
  await all[0].name(source);
  all[1].want(source);
  grove.advance(1_000);
  vi.spyOn(all[index].blocks, method).mockImplementationOnce(() => {
    throw new Error('a planted mistake');
  });
  grove.advance(5_000);
  expect(all[index].node.context.restarts).toBe(1);
  grove.advance(90_000);
  expect(all[1].node.system.sources.stateOf(source.ref).isWhole).toBe(true);
});

// g[verify dial.redial]
it('a fetch loses no time when its link is renewed every second', async () => {
  const [leader, kiosk] = await published('mesh', 3, () => ({ files: { bytesPerSecond: 100_000 } }));
  kiosk.want(first);
  for (let second = 0; second < 8; second += 1) {
    grove.advance(1_000);
    for (const link of [...leader.node.transport.links, ...kiosk.node.transport.links])
      if (link.direction === 'outbound') link.close(0, 'renew');
  }
  expect(kiosk.has(first)).toBe(true);
});

// g[verify transfer.batches]
describe('small files', () => {
  const treeOf = (count: number, contentOf: (name: string) => Uint8Array) =>
    madeSource(
      Object.fromEntries(Array.from({ length: count }, (_, index) => [index, contentOf(`${index}`)])),
    );
  const licence = hexNoise('licence', 2_000);
  const pages = treeOf(600, (name) => Buffer.concat([licence, noise(name, 20)]));
  const photos = treeOf(300, (name) => noise(name, 4_000));

  async function offered(source: MadeSource, ...shape: Parameters<typeof sites>) {
    const all = await sites(...shape);
    all[0].upload(source);
    await all[0].name(source);
    return all;
  }

  /** The peers of this site take it for one of 0.15.0. */
  function hideBatches({ node: { transport } }: Site): void {
    const count = transport.onFrame;
    transport.onFrame = (frame) => (frame[0] === 7 ? null : count(frame));
  }

  it('are packed together on each line, and stored a few in each turn', async () => {
    const [leader, relay, far] = await offered(pages, 'chain', 3);
    const put = vi.spyOn(far.blocks, 'put');
    const turns: number[] = [];
    const setTimeout = grove.manual.setTimeout.bind(grove.manual);
    vi.spyOn(grove.manual, 'setTimeout').mockImplementation((callback, delayMs) =>
      setTimeout(() => {
        put.mockClear();
        callback();
        turns.push(put.mock.calls.length);
      }, delayMs),
    );
    far.want(pages);
    grove.advance(3_000);
    expect(far.has(pages)).toBe(true);
    // Alone, each file would cost 1,000 bytes.
    expect(Math.max(leader.sentBytes, relay.sentBytes)).toBeLessThan(600 * 100);
    expect(Math.max(...turns)).toBe(32);
  });

  // g[verify transfer.thin-batches]
  it.each([
    ['the sender', 2, 1],
    ['the asker', 2, 2],
    ['a relay', 3, 1],
  ])('are stored all along when %s has a line of 16 kbit/s', async (_title, count, capped) => {
    const all = await offered(photos, 'chain', count, (number) =>
      number === capped ? { files: { bytesPerSecond: 2_000 } } : {},
    );
    const kiosk = all.at(-1) as Site;
    kiosk.want(photos);
    // The manifest, and the first batches that are given up.
    grove.advance(15_000);
    for (let minute = 0; minute < 12 && !kiosk.has(photos); minute += 1) {
      const before = kiosk.blocks.objects.size;
      grove.advance(60_000);
      if (!kiosk.has(photos)) expect(kiosk.blocks.objects.size - before).toBeGreaterThan(10);
    }
    expect(kiosk.has(photos)).toBe(true);
    expect(all[0].sentBytes).toBeLessThan(1.05 * photos.totalBytes);
  });

  it.each([
    ['serves no batches', true],
    ['has lost the manifest', false],
  ])('come one by one from a peer that %s, also the rest of a begun batch', async (_title, isOld) => {
    const [leader, other, kiosk] = await sites('mesh', 3, () => ({ files: { bytesPerSecond: 100_000 } }));
    if (isOld) hideBatches(other);
    leader.upload(photos);
    await leader.name(photos);
    kiosk.want(photos);
    grove.advance(2_000);
    expect(kiosk.node.system.sources.holdings.get(photos.ref.sha256)?.partials.size).toBeGreaterThan(0);
    if (isOld) other.upload(photos);
    else for (const bytes of photos.objects) other.blocks.put(refOf(bytes).sha256, bytes);
    const answer = vi.spyOn(other.node.transport, 'onFrame');
    await leader.node.stop();
    grove.advance(60_000);
    expect(kiosk.has(photos)).toBe(true);
    expect(answer.mock.calls.length).toBeGreaterThan(300);
  });

  // g[verify transfer.wrong-bytes]
  it('are not stored from a batch with a wrong byte', async () => {
    const [leader, kiosk] = await offered(photos, 'mesh', 2);
    leader.node.transport.onFrame = (frame) =>
      frame[0] === 1 && frame.length > 5 ? frame.with(-1, (frame.at(-1) ?? 0) ^ 1) : frame;
    kiosk.want(photos);
    grove.advance(500);
    expect([kiosk.has(photos), kiosk.obstacle(photos)?.kind]).toEqual([false, 'wrong-bytes']);
  });

  it('are not served as a batch of more than 1 MiB, or beyond the end of the source', async () => {
    const large = treeOf(300, (name) => noise(name, 5_000));
    const [leader, kiosk] = await offered(large, 'mesh', 2);
    const asked = new Set<number>();
    const answers = new Set<string>();
    kiosk.node.transport.onFrame = (bytes) => {
      const frame = readFileFrame(bytes);
      if (!frame.ok || frame.value?.type !== 'request' || !frame.value.parts) return bytes;
      asked.add(frame.value.id);
      return encodeFileFrame({ ...frame.value, parts: 255 });
    };
    leader.node.transport.onFrame = (bytes) => {
      const frame = readFileFrame(bytes);
      if (frame.ok && frame.value && asked.has(frame.value.id)) answers.add(frame.value.type);
      return bytes;
    };
    kiosk.want(large);
    grove.advance(3_000);
    expect([kiosk.has(large), ...answers]).toEqual([true, 'missing']);
  });
});

// g[verify transfer.packed] g[verify transfer.bases]
describe('a release that resembles the previous release', () => {
  const [program, script] = [hexNoise('program', 400_000), hexNoise('script', 40_000)];
  const edited = (bytes: Uint8Array) => Buffer.concat([noise('inserted', 37), bytes]);
  const icons = Object.fromEntries(Array.from({ length: 50 }, (_, index) => [index, noise(`${index}`, 9)]));
  const old = madeSource({ ...icons, till: program, 'js/app-3f9c.js': script });
  const next = madeSource({ ...icons, till: edited(program), 'js/app-b71e.js': edited(script) });

  /** Returns the bytes that the leader has sent for it. */
  async function release(source: MadeSource, leader: Site, kiosk: Site, withinMs = 3_000): Promise<number> {
    leader.sentBytes = 0;
    leader.upload(source);
    await leader.name(source);
    kiosk.want(source);
    grove.advance(withinMs);
    expect(kiosk.has(source)).toBe(true);
    return leader.sentBytes;
  }

  it('costs only its difference on each line, with its manifest and a renamed file', async () => {
    const [leader, relay, far] = await sites('chain', 3);
    expect(await release(old, leader, far)).toBeLessThan(0.6 * old.totalBytes);
    relay.sentBytes = 0;
    expect(await release(next, leader, far)).toBeLessThan(600);
    expect(relay.sentBytes).toBeLessThan(2_000);
  });

  it('looks only a few files ahead while large blocks fill the line', async () => {
    const [leader, kiosk] = await sites('mesh', 2);
    const tiny = Array.from({ length: 500 }, (_, index) => [`z${index}`, noise(`${index}`, 9)]);
    const large = Array.from({ length: 12 }, (_, index) => [`a${index}`, Buffer.alloc(262_144, index)]);
    // With an earlier release, each of these files has a base, and none joins a batch.
    const before = [...large, ...tiny].map(([path]) => [path, noise(`old ${path}`, 9)]);
    await release(madeSource(Object.fromEntries(before)), leader, kiosk);
    const lookUp = vi.spyOn(EarlierSources.prototype, 'basesOf');
    const lookUpsPerRequest: number[] = [];
    kiosk.node.transport.onFrame = (frame) => {
      lookUpsPerRequest.push(lookUp.mock.calls.length);
      lookUp.mockClear();
      return frame;
    };
    await release(madeSource(Object.fromEntries([...large, ...tiny])), leader, kiosk, 10_000);
    lookUp.mockRestore();
    expect(Math.max(...lookUpsPerRequest)).toBeLessThanOrEqual(3);
  });

  // g[verify transfer.sketch]
  describe('in a large file', () => {
    const [base, code, assets] = [noise('base', 900_000), noise('code', 1_500_000), noise('assets', 900_000)];
    const image = (...layers: Uint8Array[]) => madeSource({ image: Buffer.concat(layers) });
    const [one, two] = [noise('one', 700_000), noise('two', 700_000)];

    it.each([
      ['two insertions', [base, one, code, two, assets], 1_400_000],
      ['another order', [assets, code, base], 0],
    ])('costs only the new bytes after %s, also behind a relay', async (_title, layers, newBytes) => {
      const [leader, relay, far] = await sites('chain', 3);
      await release(image(base, code, assets), leader, far, 10_000);
      relay.sentBytes = 0;
      expect(await release(image(...layers), leader, far, 10_000)).toBeLessThan(newBytes + 60_000);
      expect(relay.sentBytes).toBeLessThan(newBytes + 60_000);
    });

    it('reads only nearby old blocks for a change in place', async () => {
      const [leader, kiosk] = await sites('mesh', 2);
      await release(image(base, code), leader, kiosk);
      const changed = image(base.with(9, 0), code);
      leader.upload(changed);
      await leader.name(changed);
      const read = vi.spyOn(kiosk.blocks, 'read');
      kiosk.want(changed);
      grove.advance(1_000);
      // Both manifests, and the first two blocks.
      expect(new Set(read.mock.calls.flat()).size).toBe(4);
      expect(kiosk.has(changed)).toBe(true);
    });

    it('has bases by position from a peer that sends no sketches, like 0.7.0', async () => {
      const [leader, kiosk] = await sites('mesh', 2);
      await release(image(code), leader, kiosk);
      kiosk.node.transport.onFrame = (frame) =>
        frame[0] === 0 ? frame.with(-1, (frame.at(-1) ?? 0) & 3) : frame;
      expect(await release(image(edited(code)), leader, kiosk)).toBeLessThan(2_000);
    });
  });

  it('costs only its difference after a kill, when no version names the previous release', async () => {
    const options = { directory: grove.directory(), blocks: new SimulatedBlocks() };
    const [leader, { node }] = await sites('mesh', 2, (number) => (number === 2 ? options : {}));
    await release(old, leader, new Site(node, options.blocks));
    await leader.name(first);
    await node.crash();
    expect(
      await release(next, leader, new Site(grove.node(2, options), options.blocks), 10_000),
    ).toBeLessThan(2_000);
  });

  it.each([
    ['sender', 0],
    ['asker', 1],
  ] as const)(
    'comes at once when the %s has a damaged base, with only that file whole',
    async (_title, index) => {
      const all = await sites('mesh', 2);
      await release(old, all[0], all[1]);
      grove.advance(30_000);
      all[index].blocks.damage(refOf(script).sha256);
      const sentBytes = await release(next, all[0], all[1], 500);
      expect(sentBytes / script.length).toBeCloseTo(0.55, 1);
    },
  );

  // g[verify transfer.rate]
  it.each([1, 2])('is held to the rate of node %i by its bytes on the line', async (capped) => {
    const [leader, kiosk] = await sites('mesh', 2, (number) =>
      number === capped ? { files: { bytesPerSecond: 20_000 } } : {},
    );
    await release(old, leader, kiosk, 14_000);
    await release(next, leader, kiosk, 1_000);
  });

  // g[verify transfer.resumes]
  it('goes on after a link is lost within a packed block', async () => {
    const [leader, kiosk] = await sites('mesh', 2, () => ({ files: { bytesPerSecond: 100_000 } }));
    grove.manual.setTimeout(() => {
      for (const link of kiosk.node.transport.links) link.breakOff('the line dropped');
    }, 1_100);
    expect(await release(old, leader, kiosk, 30_000)).toBeLessThan(0.6 * old.totalBytes);
  });

  // g[verify transfer.wrong-bytes]
  it.each([
    ['is malformed', (frame: Uint8Array) => frame.fill(255, 14)],
    ['claims 4 GB', (frame: Uint8Array) => frame.fill(255, 5, 9)],
    ['uses a base that was not named', (frame: Uint8Array) => frame.with(13, 3)],
  ])('is blamed on the peer when its delta %s', async (_title, lie) => {
    const [leader, kiosk] = await sites('mesh', 2);
    await release(old, leader, kiosk);
    leader.node.transport.onFrame = (frame) => (frame[0] === 6 ? lie(frame) : frame);
    leader.upload(next);
    await leader.name(next);
    kiosk.want(next);
    grove.advance(500);
    expect([kiosk.has(next), kiosk.obstacle(next)?.kind]).toEqual([false, 'wrong-bytes']);
  });
});
