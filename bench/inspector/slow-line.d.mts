/** The types of `slow-line.mjs`, which the browser tests use too. */
export function openSlowLine(
  address: string,
  line: { readonly kbits: number; readonly roundTripMs: number },
): Promise<{ readonly address: string; bytes(): number; close(): void }>;
