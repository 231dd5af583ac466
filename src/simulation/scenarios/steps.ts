/** Helpers for writing the plans of scenarios. */
import type { Instruction, PlanAction } from '../plan/index.ts';

export const second = 1_000;
export const minute = 60 * second;
export const hour = 60 * minute;

/** Several actions at the same virtual time. */
export function at(time: number, ...instructions: readonly Instruction[]): PlanAction[] {
  return instructions.map((instruction) => ({ ...instruction, at: time }));
}

/** `count` publishes, one every `everyMs`. */
export function publishSteps(from: number, count: number, everyMs: number, word = 'value'): PlanAction[] {
  return Array.from({ length: count }, (_, index) => ({
    do: 'publish' as const,
    value: `${word} ${index + 1}`,
    at: from + index * everyMs,
  }));
}

/** The node is down between the two times. */
export function outage(
  node: number,
  from: number,
  until: number,
  how: 'crash' | 'stop' = 'crash',
): PlanAction[] {
  return [...at(from, { do: how, node }), ...at(until, { do: 'start', node })];
}

/** Every node but the leader. */
export function followers(nodes: number): number[] {
  return Array.from({ length: nodes - 1 }, (_, index) => index + 1);
}

export function everybody(nodes: number): number[] {
  return Array.from({ length: nodes }, (_, index) => index);
}

type AppFields = Partial<Omit<Extract<Instruction, { do: 'create-app' }>, 'do' | 'node' | 'app'>>;

/** Creates the app `web` after five seconds. A second later its param `greeting` follows the grove's. */
export function boundApp(node: number, fields: AppFields = {}): PlanAction[] {
  return [
    ...at(5 * second, { do: 'create-app', node, app: 'web', params: ['greeting'], ...fields }),
    ...at(6 * second, { do: 'map', node, app: 'web', param: 'greeting', to: 'greeting' }),
  ];
}
