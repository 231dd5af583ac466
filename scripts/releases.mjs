/** The last release, which tests and benchmarks compare with. */
export const released = '0.13.0';
export const releasedCommit = '44542c24';
