/** The table of the daemon's own actors. The supervisor starts each, and replaces one that throws. */
import type { AnyActorRef } from 'xstate';
import {
  type Child,
  type Children,
  callbackActor,
  type GroveSystem,
  membersBackNote,
  revokedListed,
  supervise,
  whenStoreFails,
} from '../../actors/index.ts';
import { failingChildren } from '../../machines/index.ts';
import { OpenSecrets } from '../deploy/apps/host/open-secrets.ts';
import type { SystemApps } from '../deploy/helper/node/system-apps.ts';
import { definitionsActor } from '../deploy/operate/local/definitions-actor.ts';
import type { DefinitionsDirectory } from '../deploy/operate/local/definitions-directory.ts';
import type { DeployNodeStore } from '../deploy/store/index.ts';
import { apart } from '../library/apart.ts';
import type { WarnProgram } from '../library/warn-program.ts';
import { notifierProblems, provideNotifier } from '../monitoring/notifier/provide-notifier.ts';
import { type Problem, wantedVersion } from '../node/operator/index.ts';
import { type Clock, type NodeLog, rejoinRouteNote, type Signer } from '../node/ports/index.ts';
import { problemEntry, problemOf } from '../node/protocol/index.ts';
import { DiskWatch } from './disk-watch.ts';
import type { InspectedParts } from './node-inspector.ts';
import type { NodeOptions } from './node-options.ts';
import { foreignTokenProblems, provideTokenJoin, tokenJoinProblems } from './provide-token-join.ts';
import { systemClock as clock, systemRandom as random } from './system-ports.ts';

interface ActorParts extends Pick<InspectedParts, 'dataDir' | 'system' | 'served' | 'endpoint'> {
  readonly store: DeployNodeStore;
  readonly signer: Signer;
  readonly systemApps: SystemApps;
  readonly definitions: DefinitionsDirectory;
  readonly log: NodeLog;
  readonly warn: WarnProgram;
}

interface ActorRow extends Child {
  /** What the actor has found. `actor` is undefined while it does not run. */
  problems(actor: AnyActorRef | undefined): readonly Problem[];
}

export function daemonActors(
  { join, label, joinRefused, helper, notify, notifyAfter }: NodeOptions,
  parts: ActorParts,
): Children<ActorRow> {
  const { system, served, store, endpoint, signer, systemApps, definitions, log, warn } = parts;
  const refused = typeof joinRefused === 'function' ? apart(clock, joinRefused) : undefined;
  const isHealed = () => store.note(rejoinRouteNote) != null;
  const ofForeignToken = foreignTokenProblems(join, store);
  const { supervisor } = system;
  const disks = new DiskWatch(parts.dataDir, store);
  const openSecrets = new OpenSecrets(store, systemApps.shutOff, system.reportFacts);
  return {
    definitions: {
      logic: definitionsActor({ definitions, systemApps, node: served, supervisor, clock, log }),
      problems: () => [],
    },
    diskWatch: { logic: watchActor(disks, clock, system.reportFacts), problems: () => disks.problems() },
    dpkgWatch: {
      logic: helper !== undefined && watchActor(systemApps.dpkg, clock, system.reportFacts),
      problems: () => systemApps.dpkg.problems(),
    },
    openSecrets: {
      logic: watchActor(openSecrets, clock, system.reportFacts),
      problems: () => openSecrets.problems(),
    },
    revokedListed: {
      logic: false,
      problems: () => {
        const back = store.note(membersBackNote);
        const current = back && wantedVersion(served);
        const labels = current?.ok ? revokedListed(back, current.value).map(({ label }) => label) : [];
        return labels.length === 0 ? [] : [problemOf('revoked-listed', labels)];
      },
    },
    notifier: {
      logic: provideNotifier({ system, served, store, clock, log }, { notify, notifyAfter }),
      problems: notifierProblems,
    },
    tokenJoin: {
      logic:
        join !== undefined &&
        provideTokenJoin({
          join,
          label,
          endpoint,
          signer,
          served,
          store,
          random,
          log,
          warn,
          refused,
          isHealed,
        }),
      problems: (actor) => [...tokenJoinProblems(actor, store), ...ofForeignToken()],
    },
  };
}

const lookMs = 10_000;

/** Polls the machine's state. `look` returns whether its finding has changed. */
export function watchActor(watch: { look(): boolean }, timers: Clock, changed: () => void) {
  return callbackActor(({ inbox }) => {
    const timer = inbox.timer(timers, 'look.due');
    const look = () => {
      timer.set(lookMs, look);
      if (watch.look()) changed();
    };
    timer.set(lookMs, look);
  });
}

/** Starts the actors. `problems` has what they have found, and names an actor that keeps failing. */
export function runDaemonActors({ supervisor, reporter }: GroveSystem, rows: Children<ActorRow>) {
  const entries = Object.entries<ActorRow>(rows);
  const problems = (): readonly Problem[] => [
    ...entries.flatMap(([name, row]) => row.problems(supervisor.system.get(name))),
    ...failingChildren(supervisor.getSnapshot().context).map((actor) => problemOf('actor-failing', actor)),
  ];
  reporter.daemonProblems = () =>
    whenStoreFails(problems, () => []).flatMap(({ code }) => (problemEntry(code)?.ofMembers ? [code] : []));
  const { close } = supervise(supervisor, rows);
  return { problems, close };
}
