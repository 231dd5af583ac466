/**
 * The marks that record an app's return to an earlier release. A member that skipped a release cannot tell by
 * itself that the release it gets is older than its data. Like the requests of `retries.ts`, the marks are
 * stored inside `after` in the signed form.
 */
import { isObject } from '../encoding/strict-json.ts';
import { appValues, definitionIn } from '../levels/assigned-apps.ts';
import type { Json, JsonObject, Payload, ReturnMark } from '../types.ts';
import { isName } from './names.ts';
import { paramOfApp, shortDigest } from './signed-app.ts';

const returnsMax = 64;
const leftMax = 32;

// g[impl apps.return-mark]
/**
 * Reads a payload's marks of returns. A mark that this program cannot read is dropped, and so permits no
 * return.
 */
export function readReturns({ after }: JsonObject): Pick<Payload, 'returns'> {
  const listed: readonly Json[] = isObject(after) && Array.isArray(after.returns) ? after.returns : [];
  const returns = listed
    .slice(-returnsMax)
    .filter(isMark)
    .map(({ app, left, to }) => ({ app, left, to }));
  return returns.length === 0 ? {} : { returns };
}

function isMark(entry: Json): entry is ReturnMark {
  if (!isObject(entry) || !isName(entry.app)) return false;
  const isDigest = (one: unknown) => typeof one === 'string' && /^[0-9a-f]{12}$/.test(one);
  return (
    Array.isArray(entry.left) && entry.left.length <= leftMax && [entry.to, ...entry.left].every(isDigest)
  );
}

/**
 * Adds marks, and drops those whose release is assigned nowhere. Places that return to the same release share
 * one mark.
 */
export function withReturns(payload: Payload, added: readonly ReturnMark[] = []): Payload {
  if (payload.returns === undefined && added.length === 0) return payload;
  const { returns: held = [], ...rest } = payload;
  const values = [...appValues(payload), ...(payload.displaced?.set ?? [])];
  const isAssigned = ({ app, to }: ReturnMark) =>
    values.some(
      ({ name, value }) => name === paramOfApp(app) && definitionIn(payload, value)?.digest.startsWith(to),
    );
  const merged = added.map(({ app, left, to }) => {
    return { app, left: [...new Set([...left, ...leftFor(payload, app, to)])].slice(0, leftMax), to };
  });
  const others = held.filter(({ to }) => !added.some((mark) => mark.to === to));
  const returns = [...others, ...merged].filter(isAssigned).slice(-returnsMax);
  return returns.length === 0 ? rest : { ...rest, returns };
}

/** The short digests of the releases that the marked return to `digest` has left behind. */
export function leftFor({ returns }: Payload, app: string, digest: string): readonly string[] {
  return returns?.find((mark) => mark.app === app && mark.to === shortDigest(digest))?.left ?? [];
}
