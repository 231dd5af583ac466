/**
 * When an operator rolls an app back to an earlier release, the payload records this in a **rollback mark**
 * (`ReturnMark`). A member that skipped a release needs the mark, because it cannot tell by itself that the
 * release it now receives is older than its data. In the signed JSON the marks are nested inside `after`,
 * like the requests of `retries.ts`.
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
 * Reads the payload's rollback marks, each of which says that an app was rolled back. An unreadable mark is
 * dropped, so a member does not treat that change as a rollback.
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
 * Adds rollback marks to the payload. Each mark names the release to which an app was rolled back, and is
 * dropped once no level uses that release. If several levels roll back to the same release, they share one
 * mark.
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

/**
 * If the payload records a rollback of `app` to the release `digest`, returns the short digests of the later
 * releases that were abandoned.
 */
export function leftFor({ returns }: Payload, app: string, digest: string): readonly string[] {
  return returns?.find((mark) => mark.app === app && mark.to === shortDigest(digest))?.left ?? [];
}
