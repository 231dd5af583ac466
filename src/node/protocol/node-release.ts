/**
 * Refuses to run on a Node older than 26.1, where npm still installs Grove. Grove would crash there in
 * libsodium, or misjudge the free space and drop its history to make room.
 */
export function refuseOlderNode(version: string): void {
  const [major = 0, minor = 0] = version.split('.').map(Number);
  if (major < 26 || (major === 26 && minor < 1))
    throw new Error(`Grove needs Node.js 26.1 or newer, and this is ${version}`);
}
