/**
 * The symbolic links that sources have placed. Such a link may lead anywhere, so no path goes through it: a
 * path below it counts as missing, and cannot be written. The ledgers tell these links from the machine's
 * own, which are followed. A link is listed before its creation, and stays listed while it exists, even after
 * the app has dropped the link or was removed.
 */
import type { ActionOutcome, EarlierFile } from '../../ports.ts';
import { directoryOf, isSamePlace } from '../rules/index.ts';
import { linkTargetOf } from './contents.ts';
import { unwrittenCopy } from './task-ledger.ts';
import type { TaskRun } from './task-run.ts';

// g[impl copies.links]
/** The first such link on the way to the target; null without any. */
export function placedLinkAbove(run: TaskRun, target: string): string | null {
  const directory = directoryOf(target);
  if (directory === '' || !run.mayCarry) return null;
  if (!run.placedLinks.has(directory)) {
    // This entry ends a circle of links.
    run.placedLinks.set(directory, null);
    run.placedLinks.set(directory, placedLinkAbove(run, directory) ?? placedLinkAt(run, directory));
  }
  return run.placedLinks.get(directory) ?? null;
}

function placedLinkAt(run: TaskRun, path: string): string | null {
  const entry = run.copies.entryAt(path);
  if (entry?.is !== 'link') return null;
  return isListedLink(run, path) ? path : placedLinkAbove(run, `${entry.destination}/`);
}

export function isListedLink({ ledger, parts }: TaskRun, path: string): boolean {
  const isHere = (target: string) => isSamePlace(path, target, (one) => parts.actions.placeOf(one));
  return (
    ledger.entryOf(path)?.isLink ??
    ledger.namesakesOf(path).some(({ isLink, target }) => isLink && isHere(target))
  );
}

export function refusalBehind(link: string, target: string): ActionOutcome<never> & { readonly ok: false } {
  const message = `${target} lies behind ${link}, a symbolic link of a source: name the place that it leads to, or remove the link`;
  return { ok: false, failure: { kind: 'file', message } };
}

/** Call before the files are written. */
export function noteComingLinks(
  run: TaskRun,
  files: readonly Pick<EarlierFile, 'target' | 'content'>[],
): void {
  const links = files.filter(({ content }) => linkTargetOf(content) !== undefined);
  for (const { target } of links)
    run.ledger.note(target, { ...(run.ledger.entryOf(target) ?? unwrittenCopy(target)), isLink: true });
  if (links.length > 0) run.ledger.write();
}
