import { describe, expect, it } from 'vitest';
import {
  detailFields,
  detailsOf,
  type ListedApp,
  listedAppsOf,
} from '../../../../src/node/protocol/index.ts';
import { appFields } from './app-fields.ts';

const roomBytes = 1_400;
const well = (app: string): ListedApp => ({
  app,
  state: 'running',
  health: 'healthy',
  seq: 9,
  follows: 'AbCdE',
});
const names = (count: number) => Array.from({ length: count }, (_, index) => `name-${index}`);

/** As a leader reads the list that gets no attachments. */
function sent(apps: readonly ListedApp[], follows: readonly string[] = []) {
  const listed = { apps, cutCount: 0, hostname: 'till.example.org', seq: 9 };
  const own = { program: '0.3.0', boot: '1', conflicts: [], troubles: [], follows, takesSeconds: 0, listed };
  const fields = detailFields(own, roomBytes);
  expect(JSON.stringify(fields).length).toBeLessThanOrEqual(roomBytes);
  return listedAppsOf({ ...structuredClone(fields), seq: 9 });
}

// g[verify report.app-list]
describe('the list of apps in a report', () => {
  const held: ListedApp = { ...well('vpn'), state: 'held', health: 'unwatched', seq: null, follows: '' };
  const undone: ListedApp = {
    ...well('web'),
    state: 'undone',
    seq: 4,
    digest: '0123456789ab',
    sealedReason: 'x'.repeat(464),
  };

  it('is read as it was written', () => {
    const apps = [held, undone, well('shop')];
    expect(sent(apps)).toEqual({ apps, cutCount: 0, hostname: 'till.example.org' });
  });

  it('keeps the apps in trouble and a reason when all else is too much, and counts the rest', () => {
    const { apps = [], cutCount } = sent([...names(150).map(well), held, undone], names(400)) ?? {};
    expect(apps.slice(0, 2)).toEqual([held, undone]);
    expect(cutCount).toBe(152 - apps.length);
  });

  // Eight lost members leave about 500 bytes.
  it.each([449, 480, 550])(
    'leaves room for a trial in %i bytes, and tells of a reason without room',
    (bytes) => {
      const apps = names(8).map((app) => ({ ...undone, app }));
      const trial = { id: 9, followed: 1, waiting: 0, failing: 0 };
      const boot = '1'.repeat(20);
      const fields = detailFields(
        {
          program: '0.3.0',
          boot,
          upstream: { prefix: '0123456789ab', boot },
          conflicts: [],
          troubles: apps.map(({ app }) => ({ app, code: 'app-rolled-back' })),
          follows: names(8),
          takesSeconds: 60,
          trial,
          listed: { apps, cutCount: 0, hostname: null, seq: 9 },
        },
        bytes,
      );
      const report = { ...structuredClone(fields), seq: 9 };
      expect(JSON.stringify(fields).length).toBeLessThanOrEqual(bytes);
      expect(detailsOf(report).trial).toEqual(trial);
      expect(listedAppsOf(report)?.apps[0]).toMatchObject({ app: 'name-0', isReasonCut: true });
    },
  );

  it('has a host name in capitals, and only real addresses', () => {
    const own = { apps: [], cutCount: 0, hostname: 'TILL-7', seq: 9, addresses: ['10.0.0.7:7891', '<b>'] };
    expect(listedAppsOf({ ...appFields(own, roomBytes), seq: 9 })).toMatchObject({
      hostname: 'TILL-7',
      addresses: ['10.0.0.7:7891'],
    });
  });

  it('is absent from the report of an older program', () => {
    expect(listedAppsOf({ seq: 9 })).toBeNull();
  });

  it('counts entries of a wrong form as cut', () => {
    const report = {
      seq: 9,
      runs: '<b>:rh,web:zz,web:rh:-1,shop:rh::AbCdE',
      runs_cut: -5,
      host: 'a b',
      reasons: 7,
    };
    expect(listedAppsOf(report)).toEqual({ apps: [well('shop')], cutCount: 3, hostname: null });
  });
});
