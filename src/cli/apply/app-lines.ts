/**
 * The guard `ended-app` prints the line that a params file lacks. The leader cannot know where the app's
 * definition lies, so the command line puts the path of this checkout into that line.
 */
import { existsSync, globSync, readFileSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import {
  appLine,
  appOfParam,
  appValues,
  guardsOf,
  plainValue,
  withAllTried,
} from '../../node/protocol/index.ts';
import type { Payload } from '../../node/protocol/types.ts';
import type { ParsedSettings } from '../../settings/index.ts';
import { expandHome } from '../../support/files/index.ts';
import type { PublishedAnswer } from '../answer-types.ts';
import type { CtlIo } from '../context.ts';
import { CtlError } from '../exit.ts';
import { signedSuffix } from '../signed-files.ts';

/** `written`: the params file as it was parsed, when its apps still had their paths. */
interface Checkout {
  readonly io: CtlIo;
  readonly path: string;
  readonly written: ParsedSettings;
  readonly payload: Payload;
}

/** The answer or the refusal of `sending`, with the paths of this checkout. */
export async function withAppPaths<Answer extends Pick<PublishedAnswer, 'notes' | 'guards'>>(
  checkout: Checkout,
  sending: Promise<Answer>,
): Promise<Answer> {
  const endsApp = (guards: PublishedAnswer['guards'] = []) => guards.some(({ code }) => code === 'ended-app');
  const located = (guards: PublishedAnswer['guards'] = [], locate: (text: string) => string) =>
    guards.map((guard) => ({ ...guard, message: locate(guard.message) }));
  try {
    const answer = await sending;
    if (!endsApp(answer.guards)) return answer;
    const locate = locator(checkout);
    return { ...answer, notes: answer.notes?.map(locate), guards: located(answer.guards, locate) };
  } catch (cause) {
    if (!(cause instanceof CtlError)) throw cause;
    const guards = guardsOf({ details: cause.details ?? {} });
    if (!endsApp(guards)) throw cause;
    const locate = locator(checkout);
    const details = { ...cause.details, guards: located(guards, locate) };
    throw new CtlError(cause.exitCode, cause.code, locate(cause.message), { cause, details });
  }
}

/** Returns a function that corrects the line of each app in a text. */
function locator({ io, path, written, payload }: Checkout): (text: string) => string {
  const cwd = dirname(expandHome(path, io.env));
  const { groups = [], members = [] } = written.file;
  const folders = [written.file, ...groups, ...members].flatMap(({ set }) =>
    set.flatMap((one) =>
      one.kind === 'app' && 'source' in one && 'file' in one.source ? dirname(one.source.file) : [],
    ),
  );
  const patterns = [...new Set([...folders, '.', '*', '*/*'])].map((folder) => `${folder}/*${signedSuffix}`);
  const signed = globSync(patterns, { cwd })
    .filter((file) => statSync(resolve(cwd, file), { throwIfNoEntry: false })?.isFile())
    .sort();
  // A definition that is not in the checkout yet belongs beside the others.
  const [usual = existsSync(join(cwd, 'apps')) ? 'apps' : '.'] = folders;
  const fileOf = (name: string) => {
    const app = appOfParam(name) ?? name;
    const published = appValues(withAllTried(payload)).flatMap((one) => (one.name === name ? one.value : []));
    const found =
      signed.find((file) =>
        published.includes(plainValue('app', readFileSync(resolve(cwd, file), 'utf8'))),
      ) ?? signed.find((file) => basename(file).startsWith(`${app}.`));
    if (found === undefined) return join(usual, `${app}.yaml`);
    const source = found.slice(0, -signedSuffix.length);
    return statSync(resolve(cwd, source), { throwIfNoEntry: false })?.isFile() ? source : found;
  };
  const names = new Set(appValues(withAllTried(payload)).map(({ name }) => name));
  return (text) =>
    [...names].reduce(
      (changed, name) => changed.replaceAll(appLine(name), () => appLine(name, fileOf(name))),
      text,
    );
}
