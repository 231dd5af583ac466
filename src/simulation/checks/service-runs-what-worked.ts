/**
 * Checks that once faults have ended, and with no operator on its member, every service runs on the member's
 * value or on one that passed its health check there and was not aborted. It judges by the service and its
 * files, not by what the node believes.
 */
import { isUnderWay } from '../../deploy/apps/rules/index.ts';
import { isWrongValue } from '../plan/app-instructions.ts';
import { serviceApp, serviceFiles, serviceOf } from '../plan/service-instructions.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';
import type { Check, World } from '../world/world.ts';
import { trialBookOf } from './trial-book.ts';
import { textByTheRules } from './values-by-the-rules.ts';

export function serviceRunsWhatWorked(): Check {
  return {
    name: 'service-runs-what-worked',
    atEnd: (world) => world.findings((node) => serviceProblem(world, node)),
  };
}

/** The service has yet to come to rest, so the world has not healed. */
export function isServiceBehind(world: World, node: SimulatedNode): boolean {
  const service = serviceOf(node);
  const phase = service && node.store.apps.app(serviceApp)?.phase;
  if (service === undefined || phase === undefined) return false;
  const isFaulty = [...service.faults.values()].some((endMs) => endMs > world.time.now);
  return isFaulty || isUnderWay(phase) || serviceProblem(world, node) !== null;
}

function serviceProblem(world: World, node: SimulatedNode): string | null {
  const service = node.process === null ? undefined : serviceOf(node);
  const row = service === undefined ? null : node.store.apps.app(serviceApp);
  if (service === undefined || row === null) return null;
  const { runs } = service;
  const wanted = textByTheRules(node, 'release');
  const worked = [...service.healthy].filter((value) => trialBookOf(world)?.tried.has(value) !== true);
  if (runs === null)
    return worked.length === 0 ? null : `the service is down, although "${worked.at(-1)}" worked`;
  if (isWrongValue(runs) || (runs !== wanted && !worked.includes(runs)))
    return `the service runs on "${runs}", which is not a wanted value that works, nor a confirmed one that was not aborted`;
  if (runs !== wanted && row.lastError === null)
    return `the service runs on "${runs}", and the node names no failure`;
  // A refused value is tried again for ever, and its files are in place while the check runs.
  const isChecking = wanted?.startsWith('refused') === true && row.phase.is === 'changing';
  const stray = serviceFiles.map((path) => node.files.text(path)).find((text) => text !== runs);
  return stray === undefined || isChecking
    ? null
    : `the service runs on "${runs}", and a file has "${stray}"`;
}
