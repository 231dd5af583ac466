/** Root changes the list of signers on a machine. The leader assigns the signed app with the action `settings`. */
import * as z from 'zod';
import type { HookRun } from '../../deploy/ports.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';
import { orderedSignedApps, signedApp } from '../world/simulated-signers.ts';
import type { InstructionOf } from './instruction-of.ts';

type SignerInstruction = InstructionOf<typeof signerSchema>;

export const signerSchema = z.strictObject({
  at: z.number().min(0),
  do: z.literal('signers'),
  node: z.int().min(0),
  keys: z.array(z.string().max(32)).max(8),
});

export function setSigners(node: SimulatedNode, { keys }: SignerInstruction): void {
  node.signers.trust(keys);
  node.judges.set(signedApp, (run) => {
    node.signers.ran.add(run.command[1] ?? '');
    return judgeByTitle(run);
  });
  for (const app of orderedSignedApps) node.judges.set(app, judgeByTitle);
}

function judgeByTitle({ command: [program, title = ''] }: HookRun) {
  const fails =
    program === 'prepare' ? title.includes('unpackaged') : program === 'health' && title.includes('wrong');
  return { exitCode: Number(fails), ms: 50 };
}
