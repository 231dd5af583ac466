/** Labels of members and keys as people type them. */

/**
 * In Unicode normal form C, which Macs do not use for the names of files, without blanks around it, and with
 * ordinary blanks: a no-break one looks the same, and Macs type it easily.
 */
export function plainLabel(text: string): string {
  return text
    .trim()
    .replace(/\p{Zs}/gu, ' ')
    .normalize('NFC');
}
