/**
 * Throws on a programming error, even in production. Do not use it to check input from peers: return a
 * refusal for that instead.
 */
export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) throw new Error(`internal mistake: ${message}`);
}
