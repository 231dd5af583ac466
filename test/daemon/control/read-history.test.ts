/** Reading a long history while the node continues its work. */
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { type DeployNodeStore, openDeployStore } from '../../../src/deploy/store/index.ts';
import { readHistory } from '../../../src/node/operator/read-history.ts';
import type { GroveStore } from '../../../src/node/ports/index.ts';
import { emptyDatabase } from '../../../src/simulation/world/genesis.ts';
import { signerOf, TestGrove, type TestNode } from '../../actors/test-grove.ts';
import { payloadCommit, text } from '../../node/store/payload-fixture.ts';

let store: DeployNodeStore;
beforeEach(() => {
  store = openDeployStore({ directory: ':memory:', image: emptyDatabase() });
  for (let seq = 1; seq <= 30; seq += 1) commit(seq);
});
afterEach(() => store.close());

function commit(seq: number): void {
  store.commitPayload(payloadCommit(seq, { params: [text('greeting', `kia ora ${seq}`)] }));
}

/** A clock by which each look at the disk takes three milliseconds. */
function slowly() {
  let ms = 0;
  const turns: (() => void)[] = [];
  const slow: GroveStore = {
    ...store,
    history: (options) => {
      ms += 3;
      return store.history(options);
    },
  };
  const clock = {
    now: () => ms,
    monotonicMs: () => ms,
    setTimeout: (callback: () => void) => turns.push(callback),
    clearTimeout: () => undefined,
  };
  return { parts: { store: slow, clock }, turns };
}

describe('the history', () => {
  // i[verify grove.history-pieces]
  it('a long history is read over several turns of the event loop, and a concurrent publish does not change the result', async () => {
    const { parts, turns } = slowly();
    let entries: Awaited<ReturnType<typeof readHistory>> | null = null;
    const reading = readHistory(parts, { limit: 30 }).then((read) => {
      entries = read;
    });
    let turned = 0;
    while (entries === null) {
      const turn = turns.shift();
      if (turn !== undefined) {
        turned += 1;
        commit(30 + turned);
        turn();
      }
      await Promise.resolve();
    }
    await reading;
    expect(turned).toBe(10);
    expect(entries).toEqual(
      Array.from({ length: 30 }, (_, index) => ({
        seq: 30 - index,
        created_at: '2026-05-07T12:34:56Z',
        received_at: '2026-05-07T12:35:00Z',
        actor: null,
        changes: expect.arrayContaining([
          expect.objectContaining({
            name: 'greeting',
            old_value: index === 29 ? null : `kia ora ${29 - index}`,
            new_value: `kia ora ${30 - index}`,
          }),
        ]),
      })),
    );
  });

  it('returns the requested number of entries before a number, without changes whose previous payload is missing', async () => {
    const { parts, turns } = slowly();
    const seqs = async (options: { limit?: number; beforeSeq?: number }) => {
      const reading = readHistory(parts, options);
      for (let turn = 0; turn < 500; turn += 1) {
        turns.shift()?.();
        await Promise.resolve();
      }
      return (await reading).map(({ seq }) => seq);
    };
    expect(await seqs({ limit: 2 })).toEqual([30, 29]);
    expect(await seqs({ limit: 2, beforeSeq: 3 })).toEqual([2, 1]);
    expect(await seqs({})).toHaveLength(20);
    expect(await seqs({ beforeSeq: 1 })).toEqual([]);
    store.commitPayload(payloadCommit(99));
    const [entry] = await readHistory(parts, { limit: 1 });
    expect(entry).toMatchObject({ seq: 99, changes: [{ change: 'param-unset' }] });
    const other = openDeployStore({ directory: ':memory:', image: emptyDatabase() });
    other.commitPayload(payloadCommit(99));
    expect(await readHistory({ ...parts, store: other }, { limit: 1 })).toMatchObject([
      { seq: 99, changes: [], is_first_stored: true },
    ]);
    other.close();
  });

  // i[verify grove.history-cached]
  it('reads only the new payloads when it is asked again, and notices a version that was replaced', async () => {
    const read: number[] = [];
    const counting: GroveStore = {
      ...store,
      history: (options) => {
        const versions = store.history(options);
        read.push(...versions.map(({ version }) => version.seq));
        return versions;
      },
    };
    const { clock } = slowly().parts;
    const cached = () => readHistory({ store: counting, clock }, { limit: 30 });
    const uncached = () => readHistory({ store: { ...store }, clock }, { limit: 30 });
    await cached();
    commit(31);
    read.length = 0;
    expect(await cached()).toEqual(await uncached());
    expect(read).toEqual([31, 30]);

    const rival = payloadCommit(31, { params: [text('greeting', 'other')] }, { replacesSameSeq: true });
    store.commitPayload(rival);
    expect((await cached())[0]?.changes).toMatchObject([{ new_value: 'other' }]);
  });

  // i[verify grove.history-cached]
  it('reads a set-aside payload once, and only for the page that shows it', async () => {
    store.commitPayload(
      payloadCommit(30, { params: [text('greeting', 'other')] }, { replacesSameSeq: true }),
    );
    let reads = 0;
    const counted = <Read>(read: Read): Read => {
      reads += 1;
      return read;
    };
    const counting: GroveStore = {
      ...store,
      setAside: () => counted(store.setAside()),
      setAsideAt: (name) => counted(store.setAsideAt(name)),
    };
    const parts = { store: counting, clock: slowly().parts.clock };
    await readHistory(parts, { beforeSeq: 20 });
    expect(reads).toBe(0);
    const first = await readHistory(parts, {});
    expect(first[1]).toMatchObject({ set_aside_by: 30, changes: [{ new_value: 'kia ora 30' }] });
    expect([await readHistory(parts, {}), reads]).toEqual([first, 1]);
  });

  // i[verify grove.history]
  it('lists changes of standbys, a hand-over, and the first version with a recovery key', async () => {
    const grove = new TestGrove();
    onTestFinished(() => grove.close());
    const [leader, member] = (await grove.formed(2)) as [TestNode, TestNode];
    await leader.change({ kind: 'no-standby' });
    await leader.change({ kind: 'standby', add: true, fp: member.fingerprint });
    await leader.change({ kind: 'recovery-key', key: signerOf(9).publicKey });
    await leader.change({ kind: 'hand-over', fp: member.fingerprint });
    const next = { fingerprint: member.fingerprint, label: 'node-2' };
    const entries = await readHistory(leader, { beforeSeq: 7 });
    expect(
      entries.slice(0, 4).map(({ seq, created_at, received_at, actor, changes, ...reported }) => reported),
    ).toEqual([{ next_leader: next }, { names_recovery_key: true }, { standbys: [next] }, { standbys: [] }]);
  });
});
