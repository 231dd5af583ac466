/**
 * Checks that an app with `confirm` which has no change under way is whole: all its files and its last
 * command have the same value, and that value was not refused or undone. It holds while the node is dead too.
 */
import { isUnderWay } from '../../deploy/apps/rules/index.ts';
import { guardedFilesOf, isWrongValue } from '../plan/app-instructions.ts';
import type { SimulatedNode } from '../world/simulated-node.ts';
import type { Check } from '../world/world.ts';

export function filesAreGood(): Check {
  return {
    name: 'files-are-good',
    afterStep: (_world, node) => (node.hasApps ? firstBadFile(node) : null),
  };
}

function firstBadFile({ store: { apps }, files, programs }: SimulatedNode): string | null {
  for (const [app, received] of programs.told) {
    const texts = guardedFilesOf(app).map((path) => files.text(path));
    const [text = null] = texts;
    const isWhole = texts.every((other) => other === text);
    // A command never sees a mix, whatever the node has stored.
    if (!isWhole && programs.running.some((program) => program.app === app && program.isJudge !== true))
      return `a command of ${app} runs with the files ${texts.join(' and ')}`;
    const isGood = isWhole && (text === null || (!isWrongValue(text) && received?.greeting === text));
    const row = isGood ? null : apps.app(app);
    if (row === null || isUnderWay(row.phase)) continue;
    // The undo after an outdated backup puts back whatever files it found, and runs no command.
    if (row.restored?.isOutdated) continue;
    return `${app} has no change under way, the files ${texts.join(' and ')}, and its command had ${received?.greeting}`;
  }
  return null;
}
