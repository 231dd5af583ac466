/** The S3 server that backup.yaml names, with TLS and one key: `rclone serve s3` on one of the machines. */
import { spawnSync } from 'node:child_process';

/** @typedef {import('./machines.mjs').Machine} Machine */

const name = 's3.example.org';

/** The path of an rclone that serves S3, as it does since 1.65; undefined when there is none. */
export function findRclone() {
  const script = 'rclone serve --help | grep -q "^ *s3 " && realpath "$(command -v rclone)"';
  return spawnSync('sh', ['-c', script], { encoding: 'utf8' }).stdout.trim() || undefined;
}

/**
 * Starts the unit `s3`, and writes the key into the files that the recipe's first lines name for this site.
 *
 * @param {Machine} server
 * @param {string} label
 */
export async function serveS3(server, label) {
  const [keyId, key] = ['KEY-OF-THE-SITE', 'Zq4/vT8+secret/of+the/site'];
  server.receive(String(findRclone()));
  server.write(`${label}.key-id`, `${keyId}\n`);
  server.write(`${label}.key`, `${key}\n`);
  await server.run(`mkdir -p /srv/s3/backups
    openssl req -x509 -newkey rsa:2048 -nodes -keyout s3.key -out s3.crt -subj /CN=${name} -addext subjectAltName=DNS:${name}
    systemd-run --unit s3 --same-dir "$PWD/rclone" serve s3 /srv/s3 --addr :443 --cert s3.crt --key s3.key --auth-key ${keyId},${key}`);
  await server.shows('ss -Hltn sport = 443', /LISTEN/);
}

/**
 * Gives a machine the server's address and certificate, as DNS and a public authority would.
 *
 * @param {Machine} machine
 * @param {Machine} server
 */
export function reachS3(machine, server) {
  machine.write('/etc/hosts', `${machine.read('/etc/hosts')}${server.address} ${name}\n`);
  machine.write('/etc/ssl/certs/s3.pem', server.read('s3.crt'));
}
