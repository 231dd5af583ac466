/**
 * A service on a simulated machine, its app, and what goes wrong around it. The app writes the grove's
 * `release` into two files. Its command stops the service and starts it on those files, so the service is
 * down after a failed command.
 */
import * as z from 'zod';
import { type AppDefinition, afterRestore } from '../../deploy/apps/rules/index.ts';
import type { HookRun } from '../../deploy/ports.ts';
import { command, renderedFile, textParam } from '../world/definition-parts.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';
import type { World } from '../world/world.ts';
import { ofNode, type StepFields, time } from './step-kind.ts';

export const serviceApp = 'service';
export const serviceFiles = ['/srv/service/one.conf', '/srv/service/two.conf'] as const;
export const serviceParts = ['prepare', 'check', 'reload', 'health', 'files'] as const;

const serviceFields = { link: z.boolean(), broken: z.boolean().optional(), watched: z.boolean().optional() };

export const serviceSteps = [
  /**
   * Applies the app. `broken`: with a wrong template and a command that always fails. `watched`: with
   * `confirm.every`.
   */
  ofNode('service', serviceFields, (node, fields, world) => {
    ensureService(world, node).isWatched = fields.watched === true;
    node.askApp(serviceApp, { what: 'apply', definition: definitionOf(fields) });
  }),
  /** This command, or every write of the app's files and journal, fails for a while. */
  ofNode('service-fault', { part: z.enum(serviceParts), ms: time }, (node, { part, ms }, world) => {
    const service = ensureService(world, node);
    const { now } = world.time;
    service.faults.set(part, now + ms);
    if (part === 'health' && service.isWatched) service.outage = { fromMs: now, untilMs: now + ms };
  }),
  ofNode('service-edit', {}, (node, _fields, world) => {
    ensureService(world, node);
    node.files.write(serviceFiles[0], 'edited');
    node.process?.hooks.wrote(serviceFiles[0]);
  }),
  /** Somebody mistypes the app's definition file, or corrects it, and the node reads it. */
  ofNode('service-file', { refused: z.boolean() }, (node, { refused }, world) => {
    ensureService(world, node);
    node.refusedFiles = refused ? [{ app: serviceApp, words: ['release'], reason: null }] : [];
    node.process?.deploying?.reportRefusedFiles(node.refusedFiles);
  }),
  /**
   * Completes a `restore` as `seedling-ctl restore` does. A new machine has the distribution's files and no
   * package.
   */
  ofNode('service-restored', { newMachine: z.boolean() }, (node, { newMachine }, world) => {
    const service = ensureService(world, node);
    const row = node.process === null ? node.store.apps.app(serviceApp) : null;
    if (row === null) return;
    node.store.apps.changeSafety(serviceApp, afterRestore(row));
    node.store.apps.setPendingRun(serviceApp, 'run');
    if (!newMachine) return;
    node.files.journal.clear();
    for (const path of serviceFiles) node.files.write(path, 'factory');
    Object.assign(service, { runs: null, hasPackage: false });
  }),
];

export interface Service {
  /** The text of its files when it was started; null while it is down. */
  runs: string | null;
  hasPackage: boolean;
  /** The texts with which it has passed a health check. */
  readonly healthy: Set<string>;
  /** When the fault of each part ends. */
  readonly faults: Map<string, number>;
  /** The last time in which a watched service could pass no health check. */
  outage?: { readonly fromMs: number; readonly untilMs: number };
  isWatched?: boolean;
}

const services = new WeakMap<SimulatedNode, Service>();

export function serviceOf(node: SimulatedNode): Service | undefined {
  return services.get(node);
}

function ensureService(world: World, node: SimulatedNode): Service {
  return services.getOrInsertComputed(node, () => addService(world, node));
}

function addService({ time: clock }: World, node: SimulatedNode): Service {
  const service: Service = { runs: null, hasPackage: false, healthy: new Set(), faults: new Map() };
  const isFaulty = (part: string) => clock.now < (service.faults.get(part) ?? 0);
  const succeeds = ({ command: [program = ''] }: HookRun): boolean => {
    const text = [...new Set(serviceFiles.map((path) => node.files.text(path)))].join(' and ');
    if (['reload', 'misspelt', 'stop'].includes(program)) service.runs = null;
    if (isFaulty(program)) return false;
    service.hasPackage ||= program === 'prepare';
    if (!service.hasPackage || program === 'misspelt') return false;
    if (program === 'reload') service.runs = text;
    if (program !== 'health') return program !== 'check' || !text.includes('refused');
    if (service.runs === null || service.runs.includes('wrong')) return false;
    service.healthy.add(service.runs);
    return true;
  };
  node.judges.set(serviceApp, (run) => ({ exitCode: succeeds(run) ? 0 : 1, ms: 50 }));
  node.files.isFull = () => isFaulty('files');
  return service;
}

function definitionOf({ link, broken = false, watched }: StepFields<typeof serviceFields>): AppDefinition {
  const template = broken ? 'wrong {{release}}' : '{{release}}';
  return {
    name: serviceApp,
    params: [textParam('release', { required: true })],
    follow: { release: 'release' },
    render: serviceFiles.map((target) => renderedFile(target, template)),
    prepare: command(['prepare']),
    install: null,
    check: command(['check']),
    on_change: command([broken ? 'misspelt' : 'reload']),
    on_first_undo: command(['stop']),
    signal: null,
    restart: null,
    confirm: {
      command: command(['health']),
      link,
      for_ms: 0,
      within_ms: 1_000,
      ...(watched && { every_ms: 10_000 }),
    },
  };
}
