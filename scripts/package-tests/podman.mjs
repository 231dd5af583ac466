/** docs/recipes/container.yaml with Debian's Podman. The container is asked what it runs. */
import assert from 'node:assert/strict';
import { home } from './machines.mjs';
import { readRecipe } from './recipes.mjs';

export const podmanPackages = ['podman', 'busybox-static'];

/**
 * These machines are containers themselves, on an overlay and without keyrings or cgroups to hand out.
 *
 * @param {import('./machines.mjs').Machine} machine
 */
export function configurePodman(machine) {
  machine.write(
    '/etc/containers/storage.conf',
    '[storage]\ndriver = "vfs"\nrunroot = "/run/containers/storage"\ngraphroot = "/var/lib/containers/storage"\n',
  );
  machine.write(
    '/etc/containers/containers.conf',
    '[containers]\nkeyring = false\ncgroups = "disabled"\ndefault_ulimits = []\n',
  );
}

/**
 * @param {import('./deploying.mjs').Reader} reader
 * @param {import('./machines.mjs').Machine} member
 */
export async function tryPodman({ leader, type }, member) {
  for (const machine of [leader, member]) configurePodman(machine);
  await leader.run(`apt-get update; apt-get install -y podman busybox-static
    mkdir -p image/www; cp /bin/busybox image`);
  leader.write(`${home}/container.yaml`, readRecipe('container.yaml'));
  const release = async (/** @type {string} */ name, port = 8090) => {
    const server = JSON.stringify(['/busybox', 'httpd', '-f', '-p', String(port), '-h', '/www']);
    await leader.run(`echo ${name} >image/www/index.html; rm -f ${home}/image.tar
      tar -C image -c . | podman import -q -c 'CMD ${server}' -c 'STOPSIGNAL 9' - shop:${name}
      podman save -q -o ${home}/image.tar shop:${name}`);
    await type(
      `seedling-ctl apps deploy container.yaml --key .ssh/grove-apps --on ${member.name} --timeout 9m`,
    );
  };
  const page = 'curl -fsS 127.0.0.1:8090';
  for (const name of ['one', 'two', 'three']) {
    await release(name);
    assert.equal(await member.run(page), name);
    if (name === 'one') await member.run('tar -c /etc/hostname | podman import -q - other');
  }
  await assert.rejects(release('deaf', 9), /was undone/);
  await member.shows(page, /^three$/m);
  assert.equal(await member.run('podman image exists other; podman images -q | sort -u | wc -l'), '3');
}
