/** The fields that `apps show` adds to a definition. The parser ignores them and the page's editor drops them. */
export const appStateFields = [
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
export const paramStateFields = [
  'value',
  'runs_with',
  'is_set',
  'grove_param',
  'source',
  'group',
  'member',
  'tried',
] as const;
