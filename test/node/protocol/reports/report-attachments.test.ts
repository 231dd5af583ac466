import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  chunksOf,
  deriveChunks,
  derivedField,
  detailFields,
  detailsOf,
  digestsIn,
  entryParams,
  hasAllParams,
  LinkChunks,
  type ListedApp,
  listedAppsOf,
  nameDigests,
  type OwnDetails,
  parseMessage,
  utf8Bytes,
  withChunks,
} from '../../../../src/node/protocol/index.ts';
import { attach } from '../../../../src/node/protocol/reports/report-attachments.ts';
import type { Report, ReportsMessage } from '../../../../src/node/protocol/types.ts';

const names = (prefix: string, count: number) =>
  Array.from({ length: count }, (_, index) => `${prefix}-${index}`);

function site(appsCount: number, paramsCount: number, failingCount: number) {
  const paramsOf = (some: readonly ListedApp[]) => some.flatMap(({ app }) => names(app, paramsCount));
  const apps = names('service', appsCount).map(
    (app, index): ListedApp => ({
      app,
      health: 'healthy',
      ...entryParams(nameDigests(names(app, paramsCount))),
      ...(index < failingCount
        ? { state: 'undone', seq: 4, sealedReason: 'x'.repeat(626) }
        : { state: 'running', seq: 9 }),
    }),
  );
  const failing = apps.slice(0, failingCount);
  return {
    ...{ program: '0.5.0', boot: '1'.repeat(20), conflicts: [], takesSeconds: 60 },
    troubles: failing.map(({ app }) => ({
      app,
      code: 'app-rolled-back',
      step: 'confirm',
      params: [`${app}-0`],
    })),
    follows: ['app-signed', ...paramsOf(apps)],
    checked: paramsOf(apps.slice(1)),
    required: paramsOf(apps.slice(0, 2)),
    failingFollows: paramsOf(failing),
    listed: { apps, cutCount: 0, hostname: 'till', seq: 9 },
  } satisfies OwnDetails;
}

const sites = fc.tuple(fc.nat(40), fc.nat(30), fc.nat(10)).map((counts) => site(...counts));
const sizeLimits = fc.integer({ min: 500, max: 1_430 });
const reportOf = (own: OwnDetails, bytesMax: number) => ({ ...detailFields(own, bytesMax), seq: 9 });
const withoutChunks = <Sent>(sent: Sent): Sent => JSON.parse(JSON.stringify(sent));

// g[verify report.attachments]
it('a report stays within its size limit, and its attachments complete every list', async () => {
  await fc.assert(
    fc.property(sites, sizeLimits, fc.boolean(), (own, bytesMax, isBrief) => {
      const fields = detailFields({ ...own, isBrief }, bytesMax);
      expect(JSON.stringify(fields).length).toBeLessThanOrEqual(bytesMax);
      const report = { ...fields, seq: 9 };
      expect(listedAppsOf(report)?.apps).toEqual(own.listed.apps);
      expect(detailsOf(report)).toMatchObject({ troubles: own.troubles, hasAllFollows: true });
      for (const list of ['follows', 'checked', 'required', 'failingFollows'] as const)
        expect([...digestsIn(detailsOf(report)[list] ?? '')].sort().join()).toBe(
          [...digestsIn(nameDigests(own[list]))].sort().join(),
        );
    }),
  );
});

// g[verify report.room]
it('without its attachments a report calls no cut list whole', async () => {
  await fc.assert(
    fc.property(sites, sizeLimits, fc.boolean(), (own, bytesMax, isBrief) => {
      const report = withoutChunks(reportOf({ ...own, isBrief }, bytesMax));
      const { apps = [], cutCount = 0 } = listedAppsOf(report) ?? {};
      expect(apps.length + cutCount).toBe(own.listed.apps.length);
      for (const [index, app] of apps.entries()) {
        const { follows, alsoFollows, sealedReason } = own.listed.apps[index] ?? {};
        if (hasAllParams(app)) expect([app.follows, app.alsoFollows]).toEqual([follows, alsoFollows]);
        if (!app.isReasonCut) expect(app.sealedReason).toBe(sealedReason);
      }
      const { follows, hasAllFollows, failingFollows } = detailsOf(report);
      if (hasAllFollows) expect(follows).toBe(nameDigests(own.follows));
      expect([null, nameDigests(own.failingFollows)]).toContain(failingFollows);
    }),
  );
});

// g[verify report.room]
it('without its attachments a report still has the params of five failing apps among 30', () => {
  const own = site(30, 20, 5);
  expect(detailsOf(withoutChunks(reportOf(own, 1_400))).failingFollows).toBe(nameDigests(own.failingFollows));
});

// g[verify report.derived]
it('no link carries the params of signed apps, which the leader derives only from the same definitions', () => {
  const local = site(30, 20, 5);
  const assignedWith = (paramsCount: number) =>
    local.listed.apps.map(({ app }) => ({
      app,
      declared: {
        follows: names(app, app === 'service-3' ? 19 : paramsCount),
        required: [],
        hasCheck: false,
      },
    }));
  const own = {
    ...local,
    ...{ isBrief: true, assigned: assignedWith(20), checked: [], required: ['service-7-1'] },
    follows: [...names('app-service', 30), ...local.follows],
    failingFollows: [...names('app-service', 5), ...local.failingFollows],
  };
  const message: ReportsMessage = {
    type: 'reports',
    rank: 1,
    entries: [reportOf(own, 1_400) as unknown as Report],
  };
  const lines = new LinkChunks().linesBefore(message).map((line) => Buffer.from(line).toString());
  const travels = (app: string) =>
    [...lines, JSON.stringify(message)].join().includes(nameDigests([`${app}-9`]));
  // This app follows one param more than its assigned definition.
  expect(names('service', 30).filter(travels)).toEqual(['service-3']);

  const receiver = new LinkChunks();
  for (const line of lines) receiver.receive(JSON.parse(line));
  const [heard = { seq: 0 }] = receiver.complete(withoutChunks(message)).entries;
  const onLeader = (paramsCount: number) =>
    withChunks(heard, deriveChunks(derivedField(heard)?.[1] ?? '', assignedWith(paramsCount)));
  expect(listedAppsOf(onLeader(20))?.apps).toEqual(own.listed.apps);
  expect(detailsOf(onLeader(20)).hasAllFollows).toBe(true);
  for (const list of ['follows', 'required', 'failingFollows'] as const)
    expect(digestsIn(detailsOf(onLeader(20))[list] ?? '')).toEqual(digestsIn(nameDigests(own[list])));
  expect(detailsOf(onLeader(21))).toMatchObject({ hasAllFollows: false, failingFollows: null });
});

it('a later program may add attachments, fields and parts of an entry', () => {
  const { attached, chunks } = attach({ states: { runs: 'shop:whz:7::::1790000000', more: 1 }, later: {} });
  const report = withChunks({ seq: 9, attached }, chunks);
  expect(listedAppsOf(report)).toMatchObject({
    apps: [{ app: 'shop', state: 'waiting', seq: 7 }],
    cutCount: 0,
  });
  expect(chunksOf(report)).toEqual(chunks);
});

it('an attachment of the wrong form is ignored', () => {
  const { attached, chunks } = attach({ params: { apps: { shop: 7 }, others: '', uses: '' } });
  for (const field of [attached, 7, { params: 'constructor' }]) {
    const report = withChunks({ seq: 9, features: [], follows_cut: true, attached: field }, chunks);
    expect(detailsOf(report)).toMatchObject({ follows: '', hasAllFollows: false });
  }
});

function messageOf(numbers: readonly number[]): ReportsMessage {
  const entries = numbers.map((number) => {
    const { attached, chunks } = attach({ states: { number } });
    return withChunks({ attached }, chunks) as unknown as Report;
  });
  return { type: 'reports', rank: 1, entries };
}

// g[verify message.chunk]
it('the receiver has the chunks of every report, however many the link has carried', async () => {
  const lines = fc.array(fc.array(fc.nat(80), { maxLength: 16, size: 'max' }), {
    minLength: 20,
    maxLength: 30,
  });
  await fc.assert(
    fc.property(lines, (all) => {
      const [sender, receiver] = [new LinkChunks(), new LinkChunks()];
      for (const message of all.map(messageOf)) {
        for (const line of sender.linesBefore(message))
          receiver.receive(JSON.parse(Buffer.from(line).toString()));
        expect(receiver.complete(withoutChunks(message)).entries.map(chunksOf)).toEqual(
          message.entries.map(chunksOf),
        );
      }
    }),
    { numRuns: 20 },
  );
});

it('a changed chunk belongs to no report, and a link keeps only its last chunks', () => {
  const receiver = new LinkChunks();
  const held = (number: number) =>
    receiver.complete(withoutChunks(messageOf([number]))).entries.map(chunksOf);
  for (let number = 0; number < 100; number += 1)
    receiver.receive({ type: 'chunk', text: `{"number":${number}}` });
  receiver.receive({ type: 'chunk', text: '{"number":100,"runs":""}' });
  expect([held(0), held(100), held(99)]).toEqual([[{}], [{}], messageOf([99]).entries.map(chunksOf)]);
});

it.each([7, '', 'ä', 'x'.repeat(2_001)])('a chunk of the wrong form is malformed (%#)', (text) => {
  expect(parseMessage(utf8Bytes(JSON.stringify({ type: 'chunk', text })))).toMatchObject({ ok: false });
});

// g[verify trial.watched-names]
it('gives watched names only the room that is left, and changes no other field for them', async () => {
  await fc.assert(
    fc.property(sites, sizeLimits, fc.nat(70), fc.boolean(), (own, bytesMax, count, isBrief) => {
      const watched = names('flag', count);
      const plain = detailFields({ ...own, isBrief }, bytesMax);
      const fields = detailFields({ ...own, isBrief, watches: watched }, bytesMax);
      const { watches, ...others } = fields;
      expect(JSON.stringify(others)).toBe(JSON.stringify(plain));
      expect(chunksOf(fields)).toEqual(chunksOf(plain));
      const forms = [...(count <= 64 ? [nameDigests(watched)] : []), true];
      const fits = (form: unknown) => JSON.stringify({ ...plain, watches: form }).length <= bytesMax;
      expect(watches).toBe(forms.find(fits));
    }),
  );
});
