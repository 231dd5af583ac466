/**
 * What the tests of the web recipes share: a leader with the reader's account, one site, and the reader's
 * steps with an app.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { signing } from './dated-certificates.mjs';
import { setUpReader } from './deploying.mjs';
import { home } from './machines.mjs';
import { PageBlocks } from './page-blocks.mjs';
import { foundGrove } from './recipes.mjs';
import { underLoad } from './web-load.mjs';

/** @typedef {Awaited<ReturnType<typeof setUp>>} Scene */
/** @typedef {(...given: Parameters<typeof setUp>) => Promise<void>} Part */

/**
 * @param {import('./machines.mjs').Site} site
 * @param {string} image
 * @param {string} repository
 */
export async function setUp(site, image, repository) {
  const [leader, member] = await Promise.all([site.boot('leader', 1, image), site.boot('site-1', 3, image)]);
  await foundGrove(leader, [member]);
  cpSync(repository, join(leader.root, 'var/www/html'), { recursive: true });
  member.write('/etc/apt/sources.list', `deb [trusted=yes] http://${leader.address}/ ./\n`);
  await member.run('apt-get -qq update');
  // This process sends the load, so it needs an address on the machines' bridge.
  execFileSync('ip', ['address', 'replace', '192.0.2.250/24', 'dev', 'site']);
  return { ...(await setUpReader(leader, [member])), member, place: site.place, total: { sent: 0 } };
}

/**
 * What the reader and the visitors do with one app.
 *
 * @param {Scene} scene
 * @param {string} app
 * @param {number} port with 443, the visitors use HTTPS and the app's host name
 */
export function appAt({ leader, member, type, total }, app, port) {
  const url = port === 443 ? `https://${hostOf(app)}/` : `http://${member.address}:${port}/`;
  return {
    url,
    /** @param {string} ending of the file's name @param {string | RegExp} before @param {string} after */
    edit(ending, before, after) {
      const path = `${home}/${app}${ending}`;
      const edited = leader.read(path).replace(before, after);
      assert.notEqual(edited, leader.read(path), `${path} has ${before}`);
      leader.write(path, edited);
    },
    /** @param {{ readonly [path: string]: string }} files */
    async deploy(files = {}, exitCode = 0, options = '') {
      for (const [path, text] of Object.entries(files)) leader.write(`${home}/${app}/${path}`, text);
      return (await type(`seedling-ctl apps deploy ${app}.yaml --on sites ${options}`, exitCode)).output;
    },
    /**
     * Only these releases answer during the work, and no request fails. @param {string[]} expected @param {()
     * => Promise<unknown>} work
     */
    async serves(expected, work) {
      const tls =
        port === 443
          ? { hosts: [member.address, ipv6Of(member)], ca: leader.read(`${home}/authority.crt`) }
          : undefined;
      const { sent, failures, releases } = await underLoad(url, work, tls);
      assert.deepEqual({ failures, releases }, { failures: [], releases: expected });
      total.sent += sent;
    },
    /** @param {string} release */
    comesUp: (release) =>
      member.shows(`curl -fsS ${url}`, new RegExp(`^code ${release}, file ${release}\n$`)),
    /** @param {string} lines */
    addToRender(lines) {
      const path = `${home}/${app}.yaml`;
      leader.write(
        path,
        leader.read(path).replace(/^render:\n( .*\n)+/m, (render) => render + lines),
      );
    },
    retire() {
      const definition = new PageBlocks('docs/releasing.md').take('retired.yaml');
      leader.write(`${home}/retired-${app}.yaml`, definition.replaceAll('shop', app));
      return type(`seedling-ctl apps deploy retired-${app}.yaml --on sites --all
        seedling-ctl unset app-${app} --on sites --wait`);
    },
  };
}

/** @param {string} comment the first line of a block of the guide */
export const fromGuide = (comment) => forShop(new PageBlocks('docs/web-apps.md').take(comment));

/** @param {string} comment the first line of a block of the reference */
export const fromReference = (comment) => forShop(new PageBlocks('docs/reference/web-apps.md').take(comment));

/** The pages call their app `forum`, and these tests call it `shop`. @param {string} block */
const forShop = (block) => block.replaceAll('forum', 'shop');

/** @param {string} app */
export const hostOf = (app) => `${app}.site-1.example.org`;

/** @param {{ readonly number: number }} machine */
export const ipv6Of = ({ number }) => `2001:db8::${number}`;

/**
 * Makes an authority with an intermediate certificate, whose root the visitors trust. The leader's machine
 * finds these apps by name, and both machines have an address of IPv6 until they reboot.
 *
 * @param {Scene} scene
 * @param {readonly string[]} apps
 */
export async function setUpAuthority({ leader, member, type }, apps) {
  const request = 'openssl req -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes';
  await type(`${request} -x509 -subj /CN=authority -keyout authority.key -out authority.crt
    ${request} -x509 -subj /CN=intermediate -CA authority.crt -CAkey authority.key -keyout intermediate.key -out intermediate.crt
    seedling-ctl apps new https --from https`);
  execFileSync('ip', ['address', 'replace', `${ipv6Of({ number: 250 })}/64`, 'dev', 'site', 'nodad']);
  for (const machine of [leader, member])
    await machine.run(`ip address add ${ipv6Of(machine)}/64 dev eth0 nodad`);
  await leader.run(`echo ${member.address} ${apps.map(hostOf).join(' ')} >>/etc/hosts
    echo cacert=${home}/authority.crt >.curlrc`);
  return {
    /** Writes NAME.crt and NAME.key. @param {string} name */
    issue: (
      name,
      { hosts = apps.map(hostOf), from = '2 days ago', to = '90 days', issuer = 'intermediate' } = {},
    ) =>
      type(`${request} -subj /CN=${name} -addext subjectAltName=DNS:${hosts.join(',DNS:')} -keyout ${name}.key -out request
        ${signing(from, to)} -cert ${issuer}.crt -keyfile ${issuer}.key -in request -out ${name}.crt`),
    /** Applies the params file in the recipe's first lines. @param {string} name */
    async publish(name, { key = name, chain = 'intermediate.crt', exitCode = 0, options = '--wait' } = {}) {
      const example =
        leader
          .read(`${home}/https.yaml`)
          .match(/(?<=^# {3}).*\n/gm)
          ?.join('') ?? '';
      leader.write(`${home}/certificate.yaml`, example.replace(/\[.*\]/, `[${apps.map(hostOf)}]`));
      const copy = `cat ${name}.crt ${chain} >site-1.crt; cp ${key}.key site-1.key`;
      return (await type(`${copy}; seedling-ctl apply certificate.yaml ${options}`, exitCode)).output;
    },
  };
}
