/**
 * The fields that `apps show` adds to a definition. The parser ignores them and the page's editor drops them.
 *
 * `apps show --json | apps create --from -` must work with the command line of another release, which refuses
 * a field that its own lists lack. So a client names the fields that it knows, and the node sends no others
 * but those of the first two lists.
 */

/** Sent to every client. Never add to these two lists. */
const appFieldsOfAll = [
  'state',
  'health',
  'generation',
  'created_at',
  'failures',
  'last_error',
  'difference',
  'operations',
  'hold',
  'signed',
] as const;
const paramFieldsOfAll = [
  'value',
  'runs_with',
  'is_set',
  'grove_param',
  'source',
  'group',
  'member',
  'tried',
] as const;

/** A new field is added here, and is optional in the answer's type. */
export const appStateFields = [
  ...appFieldsOfAll,
  'since',
  'health_since',
  'window_opens_at',
  'fetch_progress',
] as const;
export const paramStateFields = [...paramFieldsOfAll] as const;

/** The `fields` with which this program asks `/apps/show`. */
export const knownStateFields: readonly string[] = [...appStateFields, ...paramStateFields];

/**
 * `shown` without the fields that are not in `defined`, its part of the definition, and that the client does
 * not know.
 */
export function withKnownFields<Shown extends object>(
  of: 'app' | 'param',
  shown: Shown,
  defined: object,
  known: readonly string[],
): Shown {
  const sent = new Set([
    ...Object.keys(defined),
    ...(of === 'app' ? appFieldsOfAll : paramFieldsOfAll),
    ...known,
  ]);
  return Object.fromEntries(Object.entries(shown).filter(([field]) => sent.has(field))) as Shown;
}
