/**
 * A PHP wiki and a Python service, each through a first release, a write, a second release, a bad one and its
 * undo.
 */
import assert from 'node:assert/strict';
import { save } from './tutorial.mjs';

/** @typedef {import('./machines.mjs').Machine} Machine */
/** @typedef {import('./deploying.mjs').Reader} Reader */

/**
 * Each script runs on the reader's computer, but `write` and `ask` run on the site. `ask` prints the release
 * and the stored text.
 *
 * @typedef {object} Program
 * @property {string} app
 * @property {string} definition
 * @property {string} code the target of the program's code
 * @property {string} build
 * @property {string} write
 * @property {string} ask
 * @property {string} update also changes the shipped copy of the file that the service has written
 * @property {string} spoil
 */

/** A source has no empty directories, so systemd makes those that DokuWiki needs. */
const wikiDirectories = 'attic cache index locks log media_attic media_meta meta tmp'.replaceAll(
  /\w+/g,
  'dokuwiki/data/$&',
);
const wikiPage = 'http://127.0.0.1:8001/doku.php?id=playground:playground';

/** @type {Program} */
export const wiki = {
  app: 'wiki',
  definition: `app: wiki
user: root
packages: [php-cli, LIBRARIES]
render:
  - {source: wiki/usr/share/dokuwiki/, target: /usr/share/dokuwiki/}
  - {source: wiki/etc/dokuwiki/, target: /etc/dokuwiki/, exclude: ["*.dist", "*.example"]}
  - {source: wiki/var/lib/dokuwiki/, target: /var/lib/dokuwiki/, owner: www-data, exclude: [_test/], keep: [/data/]}
${service('wiki', wikiPage, ['ExecStart=/usr/bin/php -S 127.0.0.1:8001 -t /usr/share/dokuwiki', `StateDirectory=${wikiDirectories}`])}`,
  code: '/usr/share/dokuwiki',
  // Debian takes some libraries out of DokuWiki, and other ones in each release.
  build: `dpkg-deb --extract /var/www/html/dokuwiki_*.deb wiki
    libraries=$(dpkg-deb --field /var/www/html/dokuwiki_*.deb Depends | grep -oE '(lib)?php-[a-z0-9-]+' | paste -sd,)
    sed -i "s/LIBRARIES/$libraries/" wiki.yaml
    echo '<?php $conf["title"] = "release-1";' >wiki/etc/dokuwiki/local.php`,
  write: `curl -fsS '${wikiPage}' -d do=save -d wikitext=stored-on-site`,
  ask: `curl -fsS '${wikiPage}'`,
  update: `sed -i s/release-1/release-2/ wiki/etc/dokuwiki/local.php
    echo shipped >wiki/var/lib/dokuwiki/data/pages/playground/playground.txt`,
  // This fails before DokuWiki handles errors itself, so PHP answers with 500.
  spoil: 'mv wiki/usr/share/dokuwiki/vendor/composer wiki/usr/share/dokuwiki/vendor/moved',
};

const notesProgram = `import sqlite3
from importlib.metadata import distributions
from flask import Flask

app = Flask(__name__)
# An empty dist-info directory, which an undo could leave behind, has no name and stops the start.
installed = [one.metadata["Name"].lower() for one in distributions()]

def query(*statement):
    with sqlite3.connect("notes.db") as database:
        return str(database.execute(*statement).fetchall())

@app.get("/")
def read():
    return "release-1 " + query("SELECT * FROM notes")

@app.post("/<text>")
def write(text):
    return query("INSERT INTO notes VALUES (?)", [text])
`;

/** @type {Program} */
export const notes = {
  app: 'notes',
  definition: `app: notes
user: root
packages: [python3-flask]
render:
  - {source: notes/, target: /srv/notes/, owner: www-data, exclude: [__pycache__], keep: [notes.db]}
${service('notes', 'http://127.0.0.1:8002/', ['ExecStart=/srv/notes/venv/bin/python -m flask run --port 8002', 'WorkingDirectory=/srv/notes'])}`,
  code: '/srv/notes',
  build: `python3 -m venv --system-site-packages notes/venv; echo '${notesProgram}' >notes/app.py
    python3 -c 'import sqlite3; sqlite3.connect("notes/notes.db").execute("CREATE TABLE notes (text)")'`,
  write: 'curl -fsS -X POST http://127.0.0.1:8002/stored-on-site',
  ask: 'curl -fsS http://127.0.0.1:8002/',
  update: `sed -i s/release-1/release-2/ notes/app.py
    python3 -c 'import sqlite3; sqlite3.connect("notes/notes.db").execute("CREATE TABLE more (text)")'`,
  spoil: `echo 'import missing' >>notes/app.py
    (cd notes/venv/lib/python3*/site-packages; mv pip-*.dist-info pip-99.dist-info)`,
};

/**
 * The rest of a definition, from the last entry of `render` on.
 *
 * @param {string} app
 * @param {string} address
 * @param {readonly string[]} lines of the unit
 */
export function service(app, address, lines, user = 'www-data') {
  const unit = ['[Service]', `User=${user}`, ...lines, '[Install]', 'WantedBy=multi-user.target', ''];
  return `  - {target: /etc/systemd/system/${app}.service, template: ${JSON.stringify(unit.join('\n'))}}
restart: {unit: ${app}.service, enable: true}
confirm: {http: "${address}", within: 20s}
tell_leader: true
`;
}

/**
 * @param {Reader} reader
 * @param {Machine} site
 * @param {Program} program
 */
export async function tryReleases({ leader, type }, site, program) {
  const { app, code, ask } = program;
  const deploy = `seedling-ctl apps deploy ${app}.yaml --key .ssh/grove-apps`;
  const listing = () => site.run(`find ${code} -name __pycache__ -prune -o -printf '%p %M %u %l\\n' | sort`);
  await save(leader, `${app}.yaml`, program.definition);
  await type(`${program.build}\n${deploy} --on ${site.name}`);
  await site.run(program.write);
  assert.match(await site.run(ask), /release-1.*stored-on-site/s);

  await type(`${program.update}\n${deploy}`);
  assert.match(await site.run(ask), /release-2.*stored-on-site/s);
  const good = await listing();
  assert.match(good, / lrwxrwxrwx /);

  await type(`${program.spoil}\n${deploy}`, 4);
  await site.shows(ask, /release-2.*stored-on-site/s);
  assert.equal(await listing(), good);
  await type(`seedling-ctl undo ${(await leader.ask('rollout')).seq} --wait`);
  assert.match(await site.run(ask), /release-2.*stored-on-site/s);
}
