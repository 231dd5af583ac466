/**
 * Gives a node a modelled machine, and makes the restarts on it hang. The leader assigns the shop with the
 * action `settings`.
 */
import * as z from 'zod';
import { ofNode } from './step-kind.ts';

/** The key that a modelled machine trusts. */
export const shopKey = 'office';

export const machineSteps = [
  ofNode('machine', {}, (node) => {
    node.modelMachine();
    node.signers.trust([shopKey]);
  }),
  /** A process that is restarted within this time hangs until its next start. */
  ofNode('machine-jam', { ms: z.number().min(0).max(3_600_000) }, ({ machine }, { ms }, { time }) => {
    const untilMs = time.now + ms;
    if (machine !== null) machine.isJammed = () => time.now < untilMs;
  }),
];
