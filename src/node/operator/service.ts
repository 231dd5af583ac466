/**
 * Finds out whether a node runs as the machine's systemd service. Such a node is started with `systemctl`,
 * and never by hand.
 */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';

/** The data directory of the systemd service, which is also the default for a node that root starts. */
export const serviceDirectory = '/var/lib/seedling';

const unitDirectories = ['/etc', '/usr/local/lib', '/usr/lib', '/lib'];

/**
 * Whether the data directory is that of the systemd service. The unit file alone does not prove that, because
 * the package also installs it in containers without systemd. So this also checks that systemd is running.
 */
export function isService(dataDirectory: string): boolean {
  return (
    resolve(dataDirectory) === serviceDirectory &&
    existsSync('/run/systemd/system') &&
    unitDirectories.some((directory) => existsSync(`${directory}/systemd/system/seedlingd.service`))
  );
}

export const startService =
  'start it with `systemctl start seedlingd`; `journalctl -u seedlingd` says why it ended';
