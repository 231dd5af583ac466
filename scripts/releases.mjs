/** The last release, which tests and benchmarks compare with. */
export const released = '0.14.0';
export const releasedCommit = '894e6a62';
