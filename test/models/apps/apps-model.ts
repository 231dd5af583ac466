/**
 * The apps actor with up to two apps, a new app and an unknown one, and all events of its registry and apps.
 */
import { enqueueActions, fromCallback } from 'xstate';
import type { AppAskKind, AppSeed, WaitingParam } from '../../../src/deploy/apps/machine/app-events.ts';
import { appActorId, appsMachine } from '../../../src/deploy/apps/machine/apps-machine.ts';
import { redefined, state } from '../mistakes.ts';
import type { Model, Moment, Possible } from '../model.ts';
import { type AppsEvent, type AppsMemory, type Asked, beginApps, judgeApps } from './apps-oracle.ts';

/** The apps' actors do nothing, because the model only compares events. */
const silent = fromCallback(() => undefined);
const machine = appsMachine.provide({
  actors: { registry: silent, offerDefinitions: silent, app: silent } as never,
});
type AppsMachine = typeof machine;

const refusal = { code: 'requirements_invalid', message: 'no' } as const;
const params: readonly WaitingParam[] = [{ appParam: 'greeting', seq: 5 }];

function possible(label: string, event: AppsEvent): Possible<AppsMachine> {
  return { label, event };
}

function seedOf(app: string): AppSeed {
  return {
    app,
    installed: true,
    attempts: 0,
    work: false,
    installAgain: false,
    failed: false,
    leftovers: [],
  };
}

function alphabet(moment: Moment<AppsMachine, AppsMemory>): readonly Possible<AppsMachine>[] {
  const { memory, reach } = moment;
  // Requests take the same way during offers, so the graph explores offers without them, and walks mix the
  // two.
  if (reach !== 'walk' && memory.offers !== 'none') return aboutOffers(memory);
  const mayOffer = reach === 'walk' || memory.apps.length + memory.broken.length + memory.asked.length === 0;
  const askedMax = reach === 'walk' ? 6 : 2;
  const requests = memory.asked.length < askedMax ? ask(memory, reach === 'walk') : [];
  const sent = possible('something happened', {
    type: 'app.happened',
    events: [{ type: 'AppDeregistered', app: 'web' }],
  });
  const changed = possible('params changed', { type: 'params.changed', seq: 5 });
  return [
    ...requests,
    sent,
    changed,
    ...fromRegistry(memory),
    ...fromApps(memory),
    ...(mayOffer ? aboutOffers(memory) : []),
  ];
}

function aboutOffers({ read, offers, refusals }: AppsMemory): readonly Possible<AppsMachine>[] {
  if (!read) return [];
  const answers = offers === 'open' ? [false, ...(refusals < 3 ? [true] : [])] : [];
  return [
    possible('an app may be assigned', { type: 'params.changed', seq: 5, mayAssign: true }),
    possible('offers are due', { type: 'offers.due' }),
    ...answers.map((isAnyRefused) =>
      possible(`refused: ${isAnyRefused}`, { type: 'offers.answered', isAnyRefused }),
    ),
  ];
}

function ask({ asked }: AppsMemory, isWalk: boolean): readonly Possible<AppsMachine>[] {
  const free = ['r', 's', 't', 'u', 'v', 'w'].find((id) => asked.every(({ requestId }) => requestId !== id));
  const requestId = free ?? 'more';
  const kinds: readonly AppAskKind[] = isWalk
    ? ['set', 'unset', 'map', 'install', 'remove', 'create', 'apply', 'unmap']
    : ['set', 'remove', 'unmap'];
  const wanted = ['web', 'mail', 'nobody'].flatMap((app) => kinds.map((what) => ({ app, what })));
  const others = [
    { app: 'mail', what: 'create' },
    { app: 'mail', what: 'apply' },
  ] as const;
  return [...wanted, ...others].map(({ app, what }) =>
    possible(`asks to ${what} ${app}`, { type: 'app.request', requestId, app, what }),
  );
}

function fromRegistry(memory: AppsMemory): readonly Possible<AppsMachine>[] {
  const { read, apps, broken, asked, looking, finding } = memory;
  const may: Possible<AppsMachine>[] = [];
  if (!read) {
    for (const some of [[], ['web'], ['web', 'mail']]) {
      may.push(possible(`reads [${some}]`, { type: 'registry.read', apps: some.map(seedOf) }));
    }
  }
  if (finding) {
    for (const some of [[], ['web'], ['nobody', 'mail']]) {
      const found = some.map((app) => ({ app, params }));
      may.push(possible(`finds [${some}]`, { type: 'pending.found', apps: found }));
    }
  }
  for (const app of looking) may.push(possible(`${app} is found`, { type: 'app.found', seed: seedOf(app) }));
  for (const one of asked.filter(({ what }) => what === 'create' || what === 'unmap')) {
    may.push(...answersTo(one));
    // The registry reports a created app before it answers the request, and only if the app is new.
    const isNew = one.what === 'create' && ![...apps, ...broken].includes(one.app);
    if (isNew) may.push(possible(`${one.app} comes`, { type: 'app.found', seed: seedOf(one.app) }));
  }
  return may;
}

/** Events of apps: an answer, a removal, and a failed machine. */
function fromApps({ apps, asked }: AppsMemory): readonly Possible<AppsMachine>[] {
  return apps.flatMap((app) => {
    const own = asked.filter((one) => one.app === app && one.what !== 'create' && one.what !== 'unmap');
    const actorId = appActorId(app);
    const failed = { type: `xstate.error.actor.${actorId}`, actorId, error: new Error('a mistake') } as never;
    const gone = possible(`${app} is gone`, { type: 'app.gone', app });
    return [
      ...own.flatMap(answersTo),
      ...(own.some(({ what }) => what === 'remove') ? [gone] : []),
      possible(`${app} breaks`, failed),
    ];
  });
}

function answersTo({ requestId, what }: Asked): readonly Possible<AppsMachine>[] {
  const answer = { type: 'app.settled', requestId } as const;
  return [
    possible(`${requestId} is done (${what})`, { ...answer, verdict: { ok: true, value: {} } }),
    possible(`${requestId} is refused (${what})`, { ...answer, verdict: { ok: false, reason: refusal } }),
  ];
}

export const appsModel: Model<AppsMachine, AppsMemory> = {
  machine,
  starts: [{ name: 'a node that starts', input: {} }],
  alphabet,
  view: ({ context, value }) => ({
    read: value !== 'reading',
    apps: context.apps.toSorted(),
    broken: context.broken.toSorted(),
    asked: context.asked,
  }),
  matters: () => null,
  oracle: {
    begin: (_start, first) => beginApps(first),
    judge: judgeApps,
    view: ({ read, apps, broken, asked }) => ({
      read,
      apps,
      broken,
      asked: asked
        .filter(({ what }) => what !== 'create' && what !== 'unmap')
        .map(({ app, requestId }) => ({ app, requestId })),
    }),
  },
  statesMax: 5_000,
  unreachable: {},
  mutants: [
    {
      mistake: 'apps are created before those that are stored were read',
      machine: redefined(machine, (root) => {
        state(root, 'reading').on['app.request'] = { actions: 'passToRegistry' };
      }),
      complaint: /should say \[answers r operation_in_progress/,
    },
    {
      mistake: 'the machine of an app that is gone stays',
      machine: machine.provide({
        actions: {
          forgetApp: enqueueActions(({ context, event, enqueue }) => {
            if (event.type !== 'app.gone') return;
            enqueue.assign({ apps: context.apps.filter((app) => app !== event.app) });
          }),
        },
      }),
      complaint: /at work, should be|should say/,
    },
    {
      mistake: 'who asked something of an app on its way out has no answer',
      machine: machine.provide({
        actions: {
          forgetApp: enqueueActions(({ context, event, enqueue }) => {
            if (event.type !== 'app.gone') return;
            enqueue.stopChild(appActorId(event.app));
            enqueue.assign({
              apps: context.apps.filter((app) => app !== event.app),
              asked: context.asked.filter(({ app }) => app !== event.app),
            });
          }),
        },
      }),
      complaint: /should say \[answers r not_found/,
    },
    {
      mistake: 'every app is told when one has something waiting',
      machine: machine.provide({
        actions: {
          passWork: enqueueActions(({ context, enqueue }) => {
            for (const app of context.apps) enqueue.sendTo(appActorId(app), { type: 'app.work', params });
          }),
        },
      }),
      complaint: /passes .*, should pass/,
    },
    {
      mistake: 'nobody looks what waits when a payload came',
      machine: machine.provide({ actions: { findPending: () => undefined } }),
      complaint: /should ask \[pending.find/,
    },
    {
      mistake: 'a machine that failed stays',
      machine: machine.provide({ actions: { restartLater: () => undefined } }),
      complaint: /should/,
    },
    {
      mistake: 'a machine that failed is not looked up again',
      machine: machine.provide({ actions: { lookAgain: () => undefined } }),
      complaint: /should ask \[app.look web/,
    },
    {
      mistake: 'requests about an app that failed are called mistaken',
      machine: machine.provide({ guards: { isBroken: () => false } }),
      complaint: /should say \[answers r operation_in_progress/,
    },
    {
      mistake: 'an answer is kept to itself',
      machine: machine.provide({ actions: { passUp: () => undefined } }),
      complaint: /should say/,
    },
    {
      mistake: 'a request for the registry goes to the app',
      machine: machine.provide({ guards: { isForRegistry: () => false } }),
      complaint: /should/,
    },
  ],
};
