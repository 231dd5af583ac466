/**
 * The rules `daemon.actors` and `daemon.actors-fail` as an oracle, for one actor of the daemon that is called
 * `extra`.
 */
import { demand } from '../model.ts';
import type { DaemonActor, Step, SupervisorMemory } from './supervisor-memory.ts';

/** The actor after this step. `next` is the rest of the memory after it. */
export function judgeDaemonActor(next: SupervisorMemory, { event, rows, after }: Step): DaemonActor | null {
  const actor = actorAfter(next.daemonActor, event);
  const isStill = ['failed', 'healing', 'stopped'].includes(next.life);
  const spawns = rows.filter((row) => 'act' in row && row.act === 'spawnExtra').length;
  const begins = ['children.set', 'replacement.due', 'store.reopened'].includes(event.type);
  demand(
    spawns === (begins && actor !== null && !isStill ? 1 : 0),
    'the daemon’s actor starts when it is due',
  );

  const timers = after.planned
    .map(({ event: { type } }) => type)
    .filter((type) => /^(replacement|forgiveness)/.test(type));
  const due =
    actor === null || isStill || actor.failures === 0
      ? []
      : [actor.isPaused ? 'replacement.due' : 'forgiveness.due'];
  demand(timers.join() === due.join(), `waits for "${timers}", should wait for "${due}"`);
  if (actor !== null && event.type === 'xstate.error.actor.extra') {
    const pauses = rows.flatMap((row) => ('raise' in row ? [row.delay] : []));
    const pauseMs = Math.min(300_000, 1_000 * 2 ** (actor.failures - 1));
    demand(pauses.join() === `${pauseMs}`, `pauses for "${pauses}" ms, should for ${pauseMs}`);
  }
  return actor;
}

function actorAfter(actor: DaemonActor | null, event: Step['event']): DaemonActor | null {
  const fresh = { failures: 0, isPaused: false };
  if (event.type === 'children.set') return event.children.extra === null ? null : fresh;
  if (actor === null) return null;
  if (event.type === 'xstate.error.actor.extra') return { failures: actor.failures + 1, isPaused: true };
  if (event.type === 'replacement.due') return { ...actor, isPaused: false };
  return event.type === 'forgiveness.due' || event.type === 'store.reopened' ? fresh : actor;
}
