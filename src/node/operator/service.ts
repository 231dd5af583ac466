/** Whether a node is the machine's service, which is started with `systemctl` and never by hand. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';

/** Where the node of root or of the service has its data. */
export const serviceDirectory = '/var/lib/seedling';

const unitDirectories = ['/etc', '/usr/local/lib', '/usr/lib', '/lib'];

/**
 * Whether the data directory is that of the systemd service. Systemd must be running, because a container has
 * the package's unit file too.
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
