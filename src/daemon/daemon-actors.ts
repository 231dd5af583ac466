/** The table of the daemon's own actors. The supervisor starts each, and replaces one that throws. */
import type { DaemonActors, NodeSystem } from '../../actors/index.ts';
import { failingDaemonActors } from '../../machines/index.ts';
import type { NodeControl, Problem } from '../operator/index.ts';
import type { Signer } from '../ports/index.ts';
import { problemOf } from '../protocol/index.ts';
import type { NodeStore } from '../store/index.ts';
import type { Endpoint } from '../transport/index.ts';
import { definitionsActor } from './definitions-actor.ts';
import type { DefinitionsDirectory } from './definitions-directory.ts';
import { dpkgWatchActor } from './dpkg-watch.ts';
import { apart } from './library/apart.ts';
import type { WarnProgram } from './library/warn-program.ts';
import type { NodeLog } from './log.ts';
import { type NotifyOptions, notifierProblems, provideNotifier } from './notifier/provide-notifier.ts';
import { provideTokenJoin, tokenJoinProblems } from './provide-token-join.ts';
import type { SystemApps } from './system-apps.ts';
import { systemClock as clock, systemRandom as random } from './system-ports.ts';

interface ActorOptions extends NotifyOptions {
  readonly join?: string;
  readonly joinRefused?: (message: string) => void;
  readonly helper?: string;
}

interface ActorParts {
  readonly system: NodeSystem;
  readonly control: NodeControl;
  readonly store: NodeStore;
  readonly endpoint: Endpoint;
  readonly signer: Signer;
  readonly systemApps: SystemApps;
  readonly definitions: DefinitionsDirectory;
  readonly log: NodeLog;
  readonly warn: WarnProgram;
}

// i[impl daemon.actors]
export function daemonActors(
  { join, joinRefused, helper, notify, notifyAfter }: ActorOptions,
  parts: ActorParts,
): DaemonActors {
  const { system, control, store, endpoint, signer, systemApps, definitions, log, warn } = parts;
  const refused = typeof joinRefused === 'function' ? apart(joinRefused) : undefined;
  const isHealed = () => store.notes().wayBack != null;
  const { supervisor } = system;
  return {
    definitions: definitionsActor({ definitions, systemApps, apps: control.apps, supervisor, clock, log }),
    dpkgWatch: helper !== undefined && dpkgWatchActor(systemApps.dpkg, clock, system.reportFacts),
    notifier: provideNotifier({ system, control, store, clock, log }, { notify, notifyAfter }),
    tokenJoin:
      join !== undefined &&
      provideTokenJoin({ join, endpoint, signer, control, store, random, log, warn, refused, isHealed }),
  };
}

/** The problems that these actors have found, and those of an actor that keeps failing. */
export function daemonActorProblems({ supervisor }: NodeSystem, store: NodeStore): readonly Problem[] {
  return [
    ...notifierProblems(supervisor.system.get('notifier')),
    ...tokenJoinProblems(supervisor.system.get('tokenJoin'), store),
    ...failingDaemonActors(supervisor.getSnapshot().context).map((actor) =>
      problemOf('actor-failing', actor),
    ),
  ];
}
