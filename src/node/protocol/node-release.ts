/**
 * Stops Grove from running on a Node.js older than 26.1. The check is needed because npm installs Grove even
 * on an unsupported release. Grove would then crash in libsodium, or misjudge the free disk space and delete
 * its history to make room.
 */
export function refuseOlderNode(version: string): void {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  if (major < 26 || (major === 26 && minor < 1))
    throw new Error(`Grove needs Node.js 26.1 or newer, and this is ${version}`);
}
