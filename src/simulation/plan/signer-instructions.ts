/**
 * Root changes the list of signers on a machine. The leader assigns the signed app with the action
 * `settings`.
 */
import * as z from 'zod';
import type { HookRun } from '../../deploy/ports.ts';
import { orderedSignedApps, signedApp } from '../world/simulated-signers.ts';
import { ofNode } from './step-kind.ts';

export const signerStep = ofNode(
  'signers',
  { keys: z.array(z.string().max(32)).max(8) },
  (node, { keys }) => {
    node.signers.trust(keys);
    node.judges.set(signedApp, (run) => {
      node.signers.ran.add(run.command[1] ?? '');
      return judgeByTitle(run);
    });
    for (const app of orderedSignedApps) node.judges.set(app, judgeByTitle);
  },
);

function judgeByTitle({ command: [program, title = ''] }: HookRun) {
  const fails =
    program === 'prepare' ? title.includes('unpackaged') : program === 'health' && title.includes('wrong');
  return { exitCode: Number(fails), ms: 50 };
}
