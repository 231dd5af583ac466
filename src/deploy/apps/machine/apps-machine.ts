/**
 * The apps actor: it runs a machine for each app of this node, routes requests to them, and after a payload
 * with changed params wakes the apps with waiting mappings. Slow apps do not delay others. It also has the
 * signed definitions that the grove assigns verified, and offers refused ones again.
 */

import { type AnyActorRef, setup } from 'xstate';
import { toSupervisor } from '../../../../machines/actor-of-node.ts';
import type { ChildHappened, ChildNews, ChildSettled } from '../../../../machines/child-events.ts';
import { expectType } from '../../../../machines/expect-type.ts';
import { stopChild, withoutLog } from '../../../../machines/failed-child.ts';
import { unprovidedActor } from '../../../../machines/unprovided.ts';
import { appOfParam, type Refusal, refusalOf } from '../../../node/protocol/index.ts';
import { appDelays, retryDelay } from './app-delays.ts';
import {
  type AppGone,
  type AppSeed,
  type AppsToRegistry,
  appsName,
  type OffersToApps,
  type RegistryToApps,
  type SupervisorToApps,
} from './app-events.ts';
import { phaseMachine } from './phase-machine.ts';

export interface AppsContext {
  /** Apps that have a machine. */
  readonly apps: readonly string[];
  /** Apps whose machine failed and has not been restarted yet. */
  readonly broken: readonly string[];
  /** Requests handed to apps and not answered. */
  readonly asked: readonly { readonly app: string; readonly requestId: string }[];
  /** Rounds of offers in a row that ended with a refusal. */
  readonly refusedRounds?: number;
}

type AppBroke = { readonly type: `xstate.error.actor.app.${string}`; readonly actorId: string };
type AppsEvent =
  | SupervisorToApps
  | RegistryToApps
  | OffersToApps
  | AppGone
  | AppBroke
  | { readonly type: 'app.restart'; readonly app: string };

/** The kinds of `app.request` that the registry handles without an app's machine. */
const forRegistry: readonly string[] = ['create', 'unmap'];

const base = setup({
  types: {
    context: {} as AppsContext,
    events: {} as AppsEvent,
    input: {} as Record<never, never>,
  },
  actors: {
    registry: unprovidedActor<Record<never, never>, AppsToRegistry>('registry'),
    offerDefinitions: unprovidedActor<Record<never, never>>('offerDefinitions'),
    app: phaseMachine,
  },
  actions: { logFailure: withoutLog },
  guards: {
    unmaps: ({ event }) => event.type === 'app.request' && event.what === 'unmap',
    isForRegistry: ({ event }) => event.type === 'app.request' && forRegistry.includes(event.what),
    isKnown: ({ context, event }) => event.type === 'app.request' && context.apps.includes(event.app),
    concernsApps: ({ context, event }) => context.apps.length > 0 || 'mayAssign' in event,
    isAnyRefused: ({ event }) => event.type === 'offers.answered' && event.isAnyRefused,
    applies: ({ event }) => event.type === 'app.request' && event.what === 'apply',
    isBroken: ({ context, event }) => event.type === 'app.request' && context.broken.includes(event.app),
  },
  delays: { ...appDelays, offerRetry: ({ context }) => retryDelay(context.refusedRounds ?? 0) },
});

export const appsMachine = base
  .extend({
    actions: {
      passUp: base.enqueueActions(({ context, event, enqueue }) => {
        if (event.type === 'app.happened')
          enqueue.sendTo(toSupervisor, { ...event, type: 'child.happened' } satisfies ChildHappened);
        if (event.type !== 'app.settled') return;
        enqueue.assign({ asked: context.asked.filter(({ requestId }) => requestId !== event.requestId) });
        enqueue.sendTo(toSupervisor, { ...event, type: 'child.settled' } satisfies ChildSettled);
      }),
      passToRegistry: base.sendTo('registry', ({ event }) => expectType(event, 'app.request')),
      passToApp: base.enqueueActions(({ context, event, enqueue }) => {
        if (event.type !== 'app.request') return;
        const { app, requestId } = event;
        enqueue.assign({ asked: [...context.asked, { app, requestId }] });
        enqueue.sendTo(appActorId(app), event);
      }),
      refuseUnknown: base.enqueueActions(({ event, enqueue }) => {
        if (event.type === 'app.request') enqueue.sendTo(toSupervisor, settledAsUnknown(event));
      }),
      // g[impl apps.read-first]
      // Refuses requests until the stored apps are read. A new operation would otherwise be mistaken for one
      // that a killed process left running.
      refuseUnread: base.enqueueActions(({ event, enqueue }) => {
        if (event.type !== 'app.request') return;
        const message =
          'the apps of this node could not be read yet and are tried again: try again in a moment';
        enqueue.sendTo(toSupervisor, refused(event.requestId, { code: 'operation_in_progress', message }));
      }),
      refuseBroken: base.enqueueActions(({ event, enqueue }) => {
        if (event.type !== 'app.request') return;
        const message = `the actor of the app ${event.app} failed and is started again: try again in a moment`;
        enqueue.sendTo(toSupervisor, refused(event.requestId, { code: 'operation_in_progress', message }));
      }),
      countRefusal: base.assign({ refusedRounds: ({ context }) => (context.refusedRounds ?? 0) + 1 }),
      resetBackOff: base.assign({ refusedRounds: 0 }),
      findPending: base.sendTo('registry', { type: 'pending.find' }),
      // g[impl actuation.touched-only]
      passWork: base.enqueueActions(({ context, event, enqueue }) => {
        if (event.type !== 'pending.found') return;
        for (const { app, params } of event.apps) {
          if (context.apps.includes(app)) enqueue.sendTo(appActorId(app), { type: 'app.work', params });
        }
      }),
      spawnApps: base.enqueueActions(({ context, event, enqueue }) => {
        const seeds: readonly AppSeed[] =
          event.type === 'registry.read' ? event.apps : event.type === 'app.found' ? [event.seed] : [];
        for (const seed of seeds) {
          enqueue.spawnChild('app', { id: appActorId(seed.app), input: seed });
        }
        const names = seeds.map(({ app }) => app);
        enqueue.assign({
          apps: [...context.apps.filter((app) => !names.includes(app)), ...names],
          broken: context.broken.filter((app) => !names.includes(app)),
        });
      }),
      forgetApp: base.enqueueActions(({ context, event, enqueue }) => {
        if (event.type !== 'app.gone') return;
        const left = context.asked.filter(({ app }) => app === event.app);
        enqueue.stopChild(appActorId(event.app));
        enqueue.assign({
          apps: context.apps.filter((app) => app !== event.app),
          asked: context.asked.filter(({ app }) => app !== event.app),
        });
        // Answers the requests that arrived while the app was being removed.
        for (const request of left) enqueue.sendTo(toSupervisor, settledAsUnknown(request));
      }),
      // g[impl actuation.isolated]
      restartLater: base.enqueueActions(({ context, event, enqueue, self }) => {
        if (!('actorId' in event)) return;
        const app = event.actorId.slice(appActorId('').length);
        stopChild(enqueue, self, event.actorId, { holdsSecrets: true });
        enqueue.assign({
          apps: context.apps.filter((known) => known !== app),
          broken: [...context.broken, app],
          asked: context.asked.filter((request) => request.app !== app),
        });
        for (const { requestId } of context.asked.filter((request) => request.app === app))
          enqueue.sendTo(toSupervisor, settledAsLost(requestId, app));
        enqueue.raise({ type: 'app.restart', app }, { delay: 'appRestart' });
      }),
      lookAgain: base.enqueueActions(({ event, enqueue }) => {
        if (event.type === 'app.restart') enqueue.sendTo('registry', { type: 'app.look', app: event.app });
      }),
    },
  })
  .createMachine({
    id: 'apps',
    context: { apps: [], broken: [], asked: [] },
    invoke: { src: 'registry', id: 'registry', input: {} },
    initial: 'reading',
    states: {
      reading: {
        on: {
          'app.request': [{ guard: 'unmaps', actions: 'passToRegistry' }, { actions: 'refuseUnread' }],
          'registry.read': { target: 'ready', actions: 'spawnApps' },
        },
      },
      ready: {
        on: {
          'app.request': [
            { guard: 'isForRegistry', actions: 'passToRegistry' },
            { guard: 'isKnown', actions: 'passToApp' },
            { guard: 'isBroken', actions: 'refuseBroken' },
            { guard: 'applies', actions: 'passToRegistry' },
            { actions: 'refuseUnknown' },
          ],
          'app.found': { actions: 'spawnApps' },
          'offers.due': { target: '.offering', actions: 'resetBackOff' },
        },
        initial: 'nothingToOffer',
        // g[impl signed.offered]
        states: {
          nothingToOffer: {},
          offering: {
            invoke: { src: 'offerDefinitions', id: 'offers', input: {} },
            on: {
              'offers.due': { actions: 'resetBackOff' },
              'offers.answered': [
                { guard: 'isAnyRefused', target: 'refused', actions: 'countRefusal' },
                { target: 'nothingToOffer' },
              ],
            },
          },
          refused: {
            after: { offerRetry: 'offering' },
            // The leader's `retry` also arrives as this event.
            on: { 'params.changed': { target: 'offering', actions: 'findPending' } },
          },
        },
      },
    },
    on: {
      // An app that is read or restarted later looks for waiting changes itself.
      'params.changed': { guard: 'concernsApps', actions: 'findPending' },
      'pending.found': { actions: 'passWork' },
      'app.gone': { actions: 'forgetApp' },
      'app.settled': { actions: 'passUp' },
      'app.happened': { actions: 'passUp' },
      'xstate.error.actor.app.*': { actions: 'restartLater' },
      'app.restart': { actions: 'lookAgain' },
    },
  });

/** The apps actor's event for the supervisor's news. */
export function appsEventOf(news: ChildNews): SupervisorToApps | null {
  if (news.type !== 'values.changed') return null;
  const mayAssign = news.names.some((name) => appOfParam(name) !== null);
  return { type: 'params.changed', seq: news.seq, ...(mayAssign && { mayAssign }) };
}

function settledAsUnknown({ app, requestId }: AppsContext['asked'][number]): ChildSettled {
  return refused(requestId, refusalOf('no-app', app).reason);
}

function settledAsLost(requestId: string, app: string): ChildSettled {
  const message = `the actor of the app ${app} failed: read \`apps show ${app}\` to see whether the change is in, then try again`;
  return refused(requestId, { code: 'internal', message });
}

function refused(requestId: string, reason: Refusal): ChildSettled {
  return { type: 'child.settled', requestId, verdict: { ok: false, reason } };
}

/** Undefined while the app has no machine. */
export function actorOfApp(system: AnyActorRef['system'], app: string): AnyActorRef | undefined {
  return system.get(appsName)?.getSnapshot().children?.[appActorId(app)];
}

/** The health actor of an app; undefined while the app has no machine. */
export function healthOfApp(system: AnyActorRef['system'], app: string): AnyActorRef | undefined {
  return actorOfApp(system, app)?.getSnapshot().children.health;
}

export function isAnyAppOperating(system: AnyActorRef['system']): boolean {
  const apps: readonly string[] = system.get(appsName)?.getSnapshot().context?.apps ?? [];
  return apps.some((app) =>
    actorOfApp(system, app)?.getSnapshot().children?.worker?.getSnapshot().matches('operating'),
  );
}

export function appActorId(app: string): string {
  return `app.${app}`;
}
