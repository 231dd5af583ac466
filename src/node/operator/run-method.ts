/**
 * Answers one call of a method: checks the role and the parameters against the method's entry, runs the
 * handler, and returns the requested page of its result.
 */
import * as z from 'zod';
import { memoized, printable, refuse } from '../protocol/index.ts';
import type { Json, Refusal, Result } from '../protocol/types.ts';
import { refuseInDowngradeWindow } from './downgrade-window.ts';
import type { Method, MethodCall, MethodEntry } from './method.ts';
import { refuseBelow } from './roles.ts';
import { ownWords } from './schema-words.ts';
import { countSchema, refuseShape } from './schemas.ts';

/**
 * The maximum and default page size. It is larger than any list, so by default a method returns its whole
 * list.
 */
const entriesMax = 100_000;

const pageSchema = z.object({
  limit: countSchema(1, entriesMax).default(entriesMax),
  offset: countSchema(0, entriesMax).default(0),
});

type Params = { readonly [key: string]: Json };

/**
 * Runs one call of a method. If the handler throws, that is a fault of the node. The exception is passed on,
 * and the server answers with the error code `internal`.
 */
export async function runMethod(
  name: string,
  method: Method | undefined,
  call: MethodCall,
  params: Params,
): Promise<Result<unknown, Refusal>> {
  // i[impl request.unknown-method]
  if (method === undefined)
    return refuse('unknown_method', `this node has no method ${printable(name, 128)}`);
  const { role, dryRunRole = role, storesNothing, paged } = method;
  const isDryRun = params.dry_run === true;
  // Changes are refused while an upgrade of Grove can still be rolled back. Every method that needs more than
  // the role `read` counts as a change, unless it sets `storesNothing`. That way a new method is covered by
  // default.
  const isChange = role !== 'read' && storesNothing !== true && !isDryRun;
  const refusal =
    // i[impl roles.preview]
    refuseBelow(isDryRun ? dryRunRole : role, call.role, name) ??
    (isChange ? refuseInDowngradeWindow(call.node) : null);
  if (refusal !== null) return refusal;
  const outcome = await (paged === undefined ? runHandler : runPaged)(name, method, call, params);
  // i[impl events.answered]
  if (isChange) call.node.system.events.flush();
  return outcome;
}

const schemaOf = memoized((entry: MethodEntry) => entry.params());

/**
 * Checks a request's parameters against the method's schema. `within` is the name by which a refusal refers
 * to the request.
 */
function parseParams<Schema extends z.ZodType>(
  entry: MethodEntry<Schema>,
  params: unknown,
  within: string,
): Result<z.output<Schema>, Refusal> {
  const parsed = (schemaOf(entry) as Schema).safeParse(params, { error: ownWords });
  return parsed.success ? { ok: true, value: parsed.data } : refuseShape(parsed.error, within);
}

async function runHandler(name: string, method: Method, call: MethodCall, params: Params) {
  const parsed = parseParams(method, params, name);
  if (!parsed.ok) return parsed;
  const run = async () => method.run(call, parsed.value);
  const { request_id } = params;
  return typeof request_id !== 'string' || name === '/grove/withdraw'
    ? run()
    : call.node.withdrawable(request_id, run);
}

// i[impl request.pages]
/**
 * Runs a method that returns a list, and cuts the requested page out of it. Without `limit` and `offset` the
 * whole list is returned.
 */
async function runPaged(
  name: string,
  method: Method,
  call: MethodCall,
  { limit, offset, ...params }: Params,
): Promise<Result<unknown, Refusal>> {
  const page = pageSchema.safeParse({ limit, offset }, { error: ownWords });
  if (!page.success) return refuseShape(page.error, name);
  const whole = await runHandler(name, method, call, params);
  if (!whole.ok) return whole;
  const { offset: first, limit: most } = page.data;
  const cut = (list: unknown) => (list as readonly Json[]).slice(first, first + most);
  const [field, answer] = [method.paged, whole.value as Params];
  const value = typeof field === 'string' ? { ...answer, [field]: cut(answer[field]) } : cut(answer);
  return { ok: true, value: (await method.describePage?.(call, value)) ?? value };
}
