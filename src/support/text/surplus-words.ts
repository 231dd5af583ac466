/**
 * Commander lists the words of a command that has too many. They may be the pieces of an unquoted password,
 * or a token without its option.
 */
export function withoutSurplusWords(message: string): string {
  return message.replace(/(too many arguments.*? but got \d+): .*/s, '$1.');
}
