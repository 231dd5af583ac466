/** Formats a list of names for a message, such as `a, b and 3 more`. */
export function fewOf(names: readonly string[], namedMax: number): string {
  const named = names.slice(0, namedMax).join(', ');
  return names.length > namedMax ? `${named} and ${names.length - namedMax} more` : named;
}
