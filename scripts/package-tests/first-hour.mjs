/**
 * A new user's first hour: docs/tutorial.md, docs/deploying.md and docs/web-apps.md in a row, on the same
 * machines and in one directory. The user types at a terminal, so the test reads what the user would read.
 * Pebble and BIND run on the laptop.
 */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { tryGuide } from './deploying.mjs';
import { followWebApps, servesNewest, startAuthority } from './going-live.mjs';
import { say } from './machines.mjs';
import { PageBlocks } from './page-blocks.mjs';
import { bootFleet, followTutorial, save, serves } from './tutorial.mjs';

/** @typedef {import('./deploying.mjs').Reader} Reader */
/** @typedef {import('./machines.mjs').Shown} Shown */

/** The warnings that the reader gets, each with the words in which a page announces it. */
const announced = [
  {
    page: 'tutorial.md',
    words: 'warns that `greeting` is set nowhere',
    warning: /text follows greeting, which is set nowhere, so text gets its default$/,
  },
  {
    page: 'deploying.md',
    words: 'warns that no app follows `shop-password`',
    warning: /shop-password is a new param, and no app is known to follow it$/,
  },
  {
    page: 'web-apps.md',
    words: 'warns that no app follows the `https-` params',
    warning: /https-\w+ is a new param, and no app is known to follow it$/,
  },
];
/** Terms of the glossary and the code that the three pages do not explain. */
const unexplained = /\b(?:level|payload|seq|generation|probation|wave|guard)s?\b/i;

/**
 * @param {import('./machines.mjs').Site} site
 * @param {string} deb
 * @param {string} repository with `livePackages`
 */
export async function tryFirstHour(site, deb, repository) {
  const fleet = await bootFleet(site, deb, repository);
  const { laptop, server, sites } = fleet;
  /** @type {Shown[]} */
  const screen = [];
  for (const machine of [laptop, server, ...sites]) machine.useTerminal(screen);
  const variables = await followTutorial(fleet);
  const type = (/** @type {string} */ script, exitCode = 0) => laptop.type(variables + script, exitCode);
  const reader = { leader: server, computer: laptop, sites, type };
  await tryGuide(reader, join(site.place, 'express'));
  say("the service of docs/deploying.md runs on the tutorial's sites");

  const page = new PageBlocks('docs/web-apps.md');
  await startAuthority(laptop, sites);
  await followWebApps(reader, page);
  await followLaterSteps(reader, page);
  say('the app of docs/web-apps.md answers over HTTPS there');
  checkScreen(screen);
  say('the pages announce each warning, and the output has no term that they leave unexplained');

  await type('seedling-ctl set greeting Welcome --try-on site-1 --bake 5s --promote --wait');
  await serves(fleet, '<h2>Welcome</h2>');
  for (const { name, router, address } of sites)
    assert.equal(router?.fetch(`http://${address}:3000/orders`), `Shop 2: for-${name}`);
  assert.doesNotMatch((await server.type('sudo seedling-ctl status')).output, /^problem:/m);
  say('the apps of the earlier pages still answer, and pass a trial');

  await tryDroppedName(reader);
  say('a certificate drops the name of an unset app after the advice of its refusal');
}

/**
 * The steps after HTTPS is on.
 *
 * @param {Reader} reader
 * @param {PageBlocks} page
 */
async function followLaterSteps(reader, page) {
  const { sites, type } = reader;
  const pages = () => sites.map(({ router, address }) => router?.fetch(`http://${address}:8080/`));
  assert.deepEqual(pages(), ['Hello from forum', 'Hello from forum']);
  await type(page.take('on your computer, to close the plain port'));
  for (const answer of pages()) assert.match(String(answer), /403/);
  for (const member of sites) await servesNewest(reader, member);

  await type(page.take('on your computer, for a command'));
  await type(`sed -i "s/service=shop/service=forum/; s/YYYY-MM-DD/$(date -ud tomorrow +%F)/
    s/id; pwd/test \\$(hostname) = site-1\\n      &/" forum-task.yaml`);
  assert.match((await type(page.take('on your computer, for a command'))).output, /uid=\d+\(grove-forum\)/);

  // web-certbot.mjs runs the blocks for a public server, and web-php.mjs the one for PHP.
  for (const purpose of ['for a public server', 'to add a name', 'after an update of PHP'])
    page.take(`on your computer, ${purpose}`);
  page.assertAllTaken();
}

/** @param {readonly Shown[]} screen */
function checkScreen(screen) {
  // A deploy shows the lines of its definition with a sign in front.
  const lines = screen.flatMap(({ output }) => output.split('\n')).filter((line) => !/^[-+]/.test(line));
  const warnings = lines.filter((line) => /^warning:/i.test(line));
  assert.deepEqual(
    warnings.filter((line) => !announced.some(({ warning }) => warning.test(line))),
    [],
  );
  for (const { page, words, warning } of announced) {
    assert.ok(readFileSync(new URL(`../../docs/${page}`, import.meta.url), 'utf8').includes(words), words);
    assert.ok(
      warnings.some((line) => warning.test(line)),
      `${page} announces a warning that did not come`,
    );
  }
  assert.deepEqual(
    lines.filter((line) => unexplained.test(line)),
    [],
  );
}

/** @param {Reader} reader */
async function tryDroppedName({ computer, type }) {
  await type(`seedling-ctl unset app-forum --on sites --wait
    openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=wiki -addext subjectAltName=DNS:wiki.site-1.example.org -keyout wiki.key -out wiki.crt
    sed -i 's/forum.site-1/wiki.site-1/; s|~/.lego/certificates/_.site-1.example.org|wiki|' certificates.yaml`);
  const { output } = await type('seedling-ctl apply certificates.yaml --wait', 4);
  assert.match(output, /If app-forum is unset, retire its service/);
  const retired = new PageBlocks('docs/releasing.md').take('retired.yaml');
  await save(computer, 'retired.yaml', retired.replaceAll('shop', 'forum'));
  await type('seedling-ctl apps deploy retired.yaml --on site-1');
  await type('seedling-ctl retry https --on site-1 --wait');
}
