/** The port for randomness. The daemon uses the system's generator, a simulation uses a seed. */
export interface Random {
  /** A whole number, uniform over 0 … 2^32-1. */
  uint32(): number;
  /** `length` random bytes in a fresh array. */
  bytes(length: number): Uint8Array;
  /** A version 4 UUID, lowercase and hyphenated. */
  uuid(): string;
}
