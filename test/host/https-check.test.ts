/**
 * How the recipe https judges a new certificate, with real certificates and a directory in place of the
 * machine.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import { parse } from 'yaml';

const host = 'shop.example.org';
const recipe = parse(readFileSync(new URL('../../docs/recipes/https.yaml', import.meta.url), 'utf8'));
const directory = mkdtempSync(join(tmpdir(), 'grove-https-'));
afterAll(() => rmSync(directory, { recursive: true }));

const write = (name: string, text: string) => writeFileSync(join(directory, name), text);
const read = (names: string) =>
  names
    .split(' ')
    .map((name) => readFileSync(join(directory, name), 'utf8'))
    .join('');
const openssl = (words: string) =>
  execFileSync('openssl', words.split(' '), { cwd: directory, stdio: 'pipe' });
const stamp = (days: number) =>
  `${new Date(Date.now() + days * 86_400_000).toISOString().replace(/\D/g, '').slice(0, 14)}Z`;

write('index', '');
write(
  'ca.cnf',
  'database=index\nunique_subject=no\nserial=serial\nnew_certs_dir=.\ndefault_md=sha256\ncopy_extensions=copy\npolicy=any\n[any]\ncommonName=supplied\n',
);
mkdirSync(join(directory, '.https'));

/** A name with `leaf` makes a site's certificate, and any other an authority's. */
function issue(
  name: string,
  issuer: string,
  { subject = name, key = '', names = host, fromDays = -2, toDays = 90 } = {},
): void {
  const extension = name.includes('leaf')
    ? `subjectAltName=DNS:${names}`
    : 'basicConstraints=critical,CA:true';
  const signer = issuer === name ? '-selfsign' : `-cert ${issuer}`;
  const keyWords = key ? `-key ${key}.key` : `-newkey ed25519 -nodes -keyout ${name}.key`;
  openssl(`req -new ${keyWords} -subj /CN=${subject} -addext ${extension} -out request`);
  openssl(
    `ca -batch -notext -rand_serial -config ca.cnf -name default ${signer} -keyfile ${issuer}.key -startdate ${stamp(fromDays)} -enddate ${stamp(toDays)} -in request -out ${name}`,
  );
}

for (const name of ['root', 'private', 'own-leaf']) issue(name, name);
issue('middle', 'root');
issue('namesake', 'root', { subject: 'middle' });
issue('old-middle', 'root', { toDays: -1 });
issue('crossed-private', 'root', { subject: 'private', key: 'private' });
issue('crossed-root', 'private', { subject: 'root', key: 'root', toDays: -1 });
issue('leaf', 'middle');
issue('next-leaf', 'middle');
issue('root-leaf', 'root');
issue('private-leaf', 'private');
issue('posing-leaf', 'private', { subject: 'private' });
issue('early-leaf', 'middle', { fromDays: 1 });
issue('ended-leaf', 'middle', { toDays: -1 });
issue('orphan-leaf', 'old-middle');
issue('staging', 'staging', { subject: '(STAGING)Wheat' });
issue('staging-leaf', 'staging');
issue('staging-both-leaf', 'staging', { names: `${host},DNS:wiki.example.org` });
issue('wide-leaf', 'middle', { names: '*.example.org' });
issue('both-leaf', 'middle', { names: `${host},DNS:wiki.example.org` });

/**
 * The exit code and the output. The machine's only root is `root`. Without a chain, certbot is to get the
 * next certificate.
 */
function judge(chain: string, served: string, reason: string, variables = {}): string {
  const keyOf = (names: string) => read(`${/\S*leaf/.exec(names)?.[0]}.key`);
  write('new.pem', chain && read(chain) + keyOf(chain));
  write('grove-https-served.pem', read(served) + keyOf(served));
  write('.https/loaded', `sha256 Fingerprint=${new X509Certificate(read(served)).fingerprint256}\n`);
  const [shell, flags, script] = recipe.render[0].check;
  const words = [flags, script.replaceAll(/\/etc\/nginx|\/srv/g, directory), join(directory, 'new.pem')];
  const env = {
    PATH: process.env.PATH,
    SSL_CERT_FILE: join(directory, 'root'),
    APP: 'https',
    REASON: reason,
    PARAM_NAMES: `\n ${host} \n`,
    PARAM_CERTIFICATE: chain && read(chain),
    PARAM_EMAIL: 'ops@example.org',
    ...variables,
  };
  const { status, stdout, stderr } = spawnSync(shell, ['--norc', ...words], { env, encoding: 'utf8' });
  return `${status} ${stdout}${stderr}`;
}

const passes = /^0 $/;
const lacksIssuer = /^1 the chain lacks .*private authority, append its certificate/;
const untrusted = /^1 this machine's roots trust the served .*To move to a private authority/;

it.each([
  ['a whole chain', 'next-leaf middle', 'leaf middle', passes],
  ['a certificate of a root', 'root-leaf', 'leaf middle', passes],
  ['an unknown root that a known one has signed', 'private-leaf crossed-private', 'leaf middle', passes],
  [
    'a known root with a cross-signature that has ended',
    'next-leaf middle crossed-root',
    'leaf middle',
    passes,
  ],
  ['a self-signed certificate', 'own-leaf', 'private-leaf private', passes],
  ['a private chain', 'private-leaf private', 'own-leaf', passes],
  ['the loaded certificate without a chain', 'leaf', 'leaf', passes],
  ['the loaded certificate after its end', 'ended-leaf middle', 'ended-leaf middle', passes],
  ['the successor of an ended certificate', 'leaf middle', 'ended-leaf middle', passes],
  ['a certificate alone', 'leaf', 'own-leaf', lacksIssuer],
  ['a certificate twice', 'leaf leaf', 'own-leaf', lacksIssuer],
  ['the loaded certificate that loses its chain', 'leaf', 'leaf middle', lacksIssuer],
  ["another authority of the issuer's name", 'leaf namesake', 'own-leaf', lacksIssuer],
  ['a certificate that only names itself as its issuer', 'posing-leaf', 'own-leaf', lacksIssuer],
  ['a certificate of a staging server', 'staging-leaf staging', 'own-leaf', /^1 .*test certificate/],
  ['a reversed chain', 'middle leaf', 'own-leaf', /^1 the chain is reversed/],
  ['a private chain after a trusted one', 'private-leaf private', 'leaf middle', untrusted],
  ['a self-signed certificate after a trusted one', 'own-leaf', 'leaf middle', untrusted],
  ['a certificate that has not begun', 'early-leaf middle', 'leaf middle', /^75 .*not valid before/],
  ['a certificate that has ended', 'ended-leaf middle', 'leaf middle', /^75 .*ended on/],
  ['an issuer that has ended', 'orphan-leaf old-middle', 'leaf middle', /^75 .*of the chain has ended/],
])('judges %s', (_, chain, served, verdict) => {
  expect(judge(chain, served, 'changed')).toMatch(verdict);
});

it('lets an undo bring back an untrusted certificate without its chain', () => {
  expect(judge('private-leaf', 'leaf middle', 'undo')).toMatch(passes);
});

describe.each([
  ['a given certificate', 'leaf middle'],
  ["certbot's next certificate", ''],
])('%s that has only the name of the shop', (_, chain) => {
  const refused =
    /^75 the next certificate lacks Wiki\.example\.org, which the app wiki lists.*app-wiki is unset, retire/;
  /** `meanwhile` runs in place of each pause of the check. */
  const judgeBesideWiki = (served: string, reason: string, meanwhile = ':', listed = 'Wiki.example.org') => {
    mkdirSync(join(directory, '.wiki'), { recursive: true });
    onTestFinished(() => rmSync(join(directory, '.wiki'), { recursive: true }));
    write('.wiki/host-names', `elsewhere.example.net\n${listed}\n`);
    return judge(chain, served, reason, { 'BASH_FUNC_sleep%%': `() { ${meanwhile}; }` });
  };

  it.each([
    ['is refused while the wiki has its name in the served one', 'both-leaf middle', 'changed', refused],
    ['is refused while a served wildcard covers the wiki', 'wide-leaf middle', 'retry', refused],
    ['passes if the served one does not cover the wiki either', 'next-leaf middle', 'changed', passes],
    ['passes if the served one is of a staging server', 'staging-both-leaf', 'changed', passes],
    ['passes in an undo', 'both-leaf middle', 'undo', passes],
    ['passes in a repair', 'both-leaf middle', 'drift', passes],
  ])('%s', (_, served, reason, verdict) => {
    expect(judgeBesideWiki(served, reason)).toMatch(verdict);
  });

  it.each([
    [
      'is refused',
      '*.Example.org',
      /^75 .*lacks wiki\.example\.org, .*take \*\.Example\.org from wiki-names/,
    ],
    ['passes', '*.shop.example.org', passes],
  ])('%s if the wiki lists %s', (_, listed, verdict) => {
    expect(judgeBesideWiki('both-leaf middle', 'changed', ':', listed)).toMatch(verdict);
  });

  it('passes if the wiki gives its name up during the check', () => {
    const givesUp = `: >${directory}/.wiki/host-names`;
    expect(judgeBesideWiki('both-leaf middle', 'changed', givesUp)).toMatch(passes);
  });
});

describe('a certificate that certbot gets from a staging server', () => {
  /**
   * Runs a step of the recipe's script on a machine whose nginx is stopped. The stand-in for certbot keeps a
   * certificate unless it is forced.
   */
  function run(step: string, reason: string, names: string, issues: string): string {
    const script = recipe.render
      .at(-1)
      .template.replaceAll(/\/etc\/(?:nginx|letsencrypt)|\/srv|\/run\b/g, directory);
    const standIns = `systemctl() { [[ $1 != show ]] || echo 0; }; nginx() { :; }; timeout() { "\${@:2}"; }
      certbot() { [[ -e $issued && $* != *--force-renewal* ]] || install -D ${issues} "$issued"; touch "\${issued%/*}/privkey.pem"; }\n`;
    write('script', standIns + script);
    const env = {
      PATH: process.env.PATH,
      APP: 'https',
      REASON: reason,
      PARAM_NAMES: names,
      PARAM_EMAIL: 'ops@example.org',
    };
    const { status, stdout, stderr } = spawnSync('bash', ['script', step], {
      cwd: directory,
      env,
      encoding: 'utf8',
    });
    return `${status} ${stdout}${stderr}`;
  }

  it('fails the change, is not served, blocks no undo, and gives way to a real one in a retry', () => {
    const served = () => read('grove-https-served.pem');
    write('grove-https-served.pem', read('both-leaf'));
    expect(run('load', 'changed', host, 'staging-leaf')).toMatch(/^75 a staging server .*cli\.ini/);
    expect(run('renewed', '', '', 'staging-leaf')).toMatch(passes);
    for (const step of ['check', 'load'])
      expect(run(step, 'undo', `${host} wiki.example.org`, 'staging-leaf')).toMatch(/^0 /);
    expect(served()).toBe(read('both-leaf'));

    // The recipe's `prepare` does this for a retry.
    rmSync(join(directory, '.https.certbot/failed-names'));
    expect(run('load', 'retry', host, 'leaf')).toMatch(/^0 /);
    expect(served()).toBe(read('leaf'));
  });
});
