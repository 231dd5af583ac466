/**
 * npm installs Grove on an older Node too. There it would crash in libsodium, or misjudge the free space and
 * drop its history to make room.
 */
export function refuseOlderNode(version: string): void {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  if (major < 26 || (major === 26 && minor < 1))
    throw new Error(`Grove needs Node.js 26.1 or newer, and this is ${version}`);
}
