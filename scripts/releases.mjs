/** The last release, which tests and benchmarks compare with. */
export const released = '0.16.0';
export const releasedCommit = '339ceffb';
