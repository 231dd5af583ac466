/**
 * Programs may bring ports that were written for 0.2.0, so every member that came later is optional in `GrovePorts`. This file is
 * the one place that deals with a missing member: inside a node every member is required.
 *
 * The substitute for a missing member never reports a success that it cannot check. It derives its answer from the released members, or it refuses.
 */

import type { GrovePorts, NodePorts } from '../../actors/grove-ports.ts';
import {
  type AppDefinition,
  type AppStepName,
  debianArchitecture,
  hasHealthCheck,
} from '../apps/rules/index.ts';
import type {
  AppChanges,
  AppListing,
  AppStore,
  Assignment,
  AssignmentStore,
  BlockStore,
  CompleteAppStore,
  CompleteStore,
  DefinitionVerifier,
  GroveStore,
  HelperState,
  OfferRefusal,
  RecordStep,
  SelfDiagnosis,
} from '../ports/index.ts';
import { appOfParam, payloadView } from '../protocol/index.ts';
import { isTimeZone, utcOffsetMs } from '../text/index.ts';
import { brotli } from '../transport/brotli.ts';
import { completed } from './completed.ts';

const nothing = () => {};

const noBlockStore = 'this node has no store for files';
const noBlocks: BlockStore = {
  has: () => false,
  read: () => null,
  put: () => ({ kind: 'not-written', detail: noBlockStore }),
  flush: async () => noBlockStore,
  list: () => [],
  remove: nothing,
  freeBytes: () => 0,
  isPinned: () => false,
};

export function completePorts(ports: GrovePorts): NodePorts {
  const { clock, store, transport, host, changes, verifier } = ports;
  /** Ports answer after the call has returned. */
  const soon = (answer: () => void) => {
    const timer = clock.setTimeout(answer, 0);
    return () => clock.clearTimeout(timer);
  };
  const noVerifier: DefinitionVerifier = {
    offer: (_offer, done) => soon(() => done({ ok: false, reason: unverifiable })),
    followedBy: () => [],
    hasSigners: () => false,
    signers: () => null,
    watchSigners: () => nothing,
  };
  const cannotRun =
    (field: string, step: AppStepName): Required<AppChanges>['prepare'] =>
    (_task, handler) => {
      const failure = { step, message: `this node cannot run ${field}` };
      const outcome = { failure, isTouched: false, remarks: [], output: '', exitCode: null, signal: null };
      return { stop: nothing, cancel: soon(() => handler.done(outcome)) };
    };
  return completed(
    ports,
    { blocks: noBlocks, compressor: brotli },
    {
      store: completeStore(store),
      host: completed(host, {
        name: (): string | null => null,
        addresses: (): readonly string[] => [],
        architecture: () => debianArchitecture(process.arch),
        helperState: (): HelperState => 'answering',
        brokenPackages: (): readonly string[] => [],
        diagnoseSelf: (): SelfDiagnosis | null => null,
        timeZone: () => (_atMs: number) => 0,
        namedZone: (name: string) => (isTimeZone(name) ? (atMs: number) => utcOffsetMs(atMs, name) : null),
      }),
      changes: completed(changes, {
        prepare: cannotRun('prepare', 'prepare'),
        diagnose: cannotRun('diagnose', 'check'),
      }),
      transport: completed<typeof transport, Omit<NodePorts['transport'], RequiredOfTransport>>(transport, {
        probe: (_target, done) => void soon(() => done(false)),
        askIntroduction: (_address, done) => soon(() => done({ fingerprint: null, line: null, bytes: 0 })),
        offerIntroductions: () => nothing,
      }),
      // An accepted offer sets the local app's file aside, so a store that cannot keep the answer gets no verifier.
      verifier: completed(store.apps.assignments === undefined ? noVerifier : (verifier ?? noVerifier), {
        unverified: (_value: string): AppDefinition | null => null,
      }),
    },
  );
}

type RequiredOfTransport = 'addresses' | 'listen' | 'dial' | 'setTrust';

const unverifiable: OfferRefusal = {
  code: 'app-no-signers',
  message: 'cannot run: this node verifies no signatures',
};

/** Such a store keeps no record and never heals. Its failures reach the node as errors of its calls. */
const withoutCare: CompleteStore['care'] = {
  condition: () => ({ disk: null, unwritable: null, damage: null, healed: null }),
  watch: () => nothing,
  record: () => null,
  reopen: nothing,
};

/** A released store does not commit the record with a version, so the leader always completes it from the history. */
function releasesInMemory(): CompleteStore['releases'] {
  const apps = new Map<string, RecordStep['apps'][number]>();
  let progress: RecordStep['progress'] | null = null;
  return {
    progress: () => progress,
    apps: () => [...apps.keys()],
    record: (app) => apps.get(app)?.record ?? null,
    text: () => null,
    keep: (step) => {
      progress = step.progress;
      for (const one of step.apps) apps.set(one.app, one);
    },
  };
}

export function completeStore(store: GroveStore): CompleteStore {
  const inForce = () => {
    const membership = store.membership();
    return membership && { ...membership, payload: payloadView(membership.signed.payload) };
  };
  return completed(
    store,
    {
      notes: () => ({}),
      keepNotes: nothing,
      formerLabels: () => [],
      labelChosenFor: () => null,
      chooseLabel: nothing,
      releases: releasesInMemory(),
      scopeAt: () => null,
      care: withoutCare,
      inForce,
    },
    { apps: completeApps(store) },
  );
}

function completeApps(store: GroveStore): CompleteAppStore {
  const { apps } = store;
  const followedBy = (isWanted: (definition: AppDefinition, appParam: string) => boolean) => {
    const definitions = new Map(apps.apps().map(({ definition }) => [definition.name, definition]));
    const wanted = apps.mappings().filter(({ app, appParam }) => {
      const definition = definitions.get(app);
      return definition !== undefined && isWanted(definition, appParam);
    });
    return [...new Set(wanted.map(({ groveParam }) => groveParam))].sort();
  };
  return completed(apps, {
    assignments: refusedAssignments(store),
    listing: derivedListing(apps),
    noteChecks: nothing,
    noteExit: nothing,
    rewriteValue: nothing,
    dueRetries: () => [],
    formerSecrets: () => [],
    dueRestarts: () => [],
    windowParams: () =>
      apps
        .apps()
        .flatMap(({ definition: { name: app, window: param } }) =>
          param === undefined ? [] : [{ app, param }],
        ),
    checkedParams: () => followedBy(({ confirm }) => hasHealthCheck(confirm)),
    requiredParams: () =>
      followedBy(({ params }, appParam) =>
        params.some(({ name, required }) => required && name === appParam),
      ),
  });
}

/** A store without assignments cannot run signed apps, so each one that the grove assigns is refused. */
function refusedAssignments(store: GroveStore): AssignmentStore {
  const all = () =>
    store.params().flatMap(({ name, kind, value, version_seq: seq }): Assignment[] => {
      const app = kind === 'app' && value !== '' ? appOfParam(name) : null;
      return app === null ? [] : [{ app, value, seq, is: 'refused', refusal: unverifiable }];
    });
  const unreachable = () => {
    throw new Error('a store without assignments has no accepted definition');
  };
  return {
    all,
    hasAssigned: () => all().length > 0,
    of: (app) => all().find((one) => one.app === app) ?? null,
    noteAnswer: nothing,
    begin: unreachable,
    replace: unreachable,
    end: unreachable,
    leftValues: () => [],
    dropLeftValues: () => false,
  };
}

/** Such a store does not know which version an app runs. */
function derivedListing(apps: AppStore): AppListing {
  const names = () => apps.apps().map(({ definition }) => definition.name);
  return {
    rows: (first, limit) =>
      [...new Set([...first.filter((app) => apps.app(app) !== null), ...names()])]
        .slice(0, limit)
        .map((app) => ({
          app,
          runsSeq: null,
          takenSeq: null,
          follows: [...new Set(apps.mappingsOf(app).map(({ groveParam }) => groveParam))].sort(),
        })),
    needingOwnValues: (among) => new Set(among),
    slowStepsMs: () => 0,
  };
}
