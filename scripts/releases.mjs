/** The last release, which tests and benchmarks compare with. */
export const released = '0.15.0';
export const releasedCommit = 'a03606e4';
