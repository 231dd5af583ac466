/**
 * Throws for programming errors, also in production. Invalid input of peers is answered with a verdict
 * instead.
 */
export function assert(condition: boolean, message: string): asserts condition {
  if (!condition) throw new Error(`internal mistake: ${message}`);
}
