/**
 * Spells the commands in advice as the manual does, without `grove`. The sentences themselves keep that word: they are part of JSON,
 * scripts search piped text for them, and the command line of an earlier release needs it. So only a terminal gets the short spelling.
 */
const groveBeforeCommand = /(?<=`|seedling-ctl )grove (?:param (?=(?:set|get|unset)\b))?(?=[a-z])/g;

// i[impl ctl.short-advice]
export function withShortCommands(advice: string): string {
  return advice.replace(groveBeforeCommand, '');
}
