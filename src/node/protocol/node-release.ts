/**
 * Refuses to run on a Node.js older than 26.1, because npm installs Grove there anyway. On such a release
 * Grove would crash in libsodium, or misjudge the free disk space and delete its history to make room.
 */
export function refuseOlderNode(version: string): void {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  if (major < 26 || (major === 26 && minor < 1))
    throw new Error(`Grove needs Node.js 26.1 or newer, and this is ${version}`);
}
