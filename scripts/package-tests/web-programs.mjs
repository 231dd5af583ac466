/**
 * The programs that the tests of the web recipes release. Each function gives the files of one release, whose
 * answers are those that web-load.mjs expects.
 */

/**
 * Express with Knex, PostgreSQL and WebSockets. The environment names the database, and has its password.
 *
 * @param {string} release
 * @param {string} [fault] a statement that runs before the routes are added
 */
export const express = (release, fault = '') => ({
  release: `${release}\n`,
  'knexfile.js': "module.exports = { client: 'pg', connection: { password: process.env.PASSWORD } };\n",
  'server.js': `const express = require('express');
const knex = require('knex')(require('./knexfile'));
const answer = () => 'code ${release}, file ' + require('node:fs').readFileSync('/srv/shop/release');
const app = express();
${fault}
app.get('/', (request, response) => response.send(answer()));
app.get('/health', (request, response, next) => knex.raw('SELECT 1').then(() => response.end(), next));
app.get('/orders', (request, response, next) => knex('orders').pluck('id').then((ids) => response.send(ids.join('\\n')), next));
app.post('/', express.text(), (request, response, next) =>
  knex('orders').insert({ id: request.body }).then(() => setTimeout(() => response.send(answer()), 1000), next));
const server = app.listen(process.env.PORT, '127.0.0.1');
new (require('ws').Server)({ server }).on('connection', (socket) => socket.on('message', () => socket.send('${release}')));
`,
});

/**
 * @param {number} number
 * @param {string} sql
 */
export const migration = (number, sql) => ({
  [`migrations/${number}.js`]: `exports.up = (knex) => knex.raw('${sql}');\nexports.down = async () => {};\n`,
});

/**
 * Express as the guide runs it, with its orders in a file.
 *
 * @param {string} release
 */
export const plain = (release, fault = '') => ({
  'data/orders': '',
  'server.js': `const express = require('express');
const { appendFileSync, readFileSync } = require('node:fs');
const answer = 'code ${release}, file ${release}\\n';
const app = express();
${fault}
app.get(['/', '/health'], (request, response) => response.send(answer));
app.get('/orders', (request, response) => response.send(readFileSync('data/orders')));
app.post('/', express.text(), (request, response) => {
  appendFileSync('data/orders', request.body + '\\n');
  setTimeout(() => response.send(answer), 1000);
});
app.listen(process.env.PORT ?? 3000);
`,
});

/** @param {string} release */
export const python = (release, fault = '') => ({
  release: `${release}\n`,
  'app.py': `import time
${fault}
def app(request, respond):
    respond("200 OK", [])
    if request["PATH_INFO"] == "/orders/":
        return [open("data/orders", "rb").read()]
    if request["REQUEST_METHOD"] == "POST":
        with open("data/orders", "ab") as orders:
            orders.write(request["wsgi.input"].read() + b"\\n")
        time.sleep(1)
    return [b"code ${release}, file " + open("release", "rb").read()]
`,
});

/** @param {string} release */
export const php = (release, fault = '') => ({
  'release.php': `${release}\n`,
  'orders/index.php': "<?php readfile(__DIR__ . '/../data/orders');\n",
  'index.php': `<?php
${fault}
if ($_SERVER['REQUEST_METHOD'] === 'POST') {
  file_put_contents(__DIR__ . '/data/orders', file_get_contents('php://input') . "\\n", FILE_APPEND);
  sleep(2);
}
echo 'code ${release}, file ';
require __DIR__ . '/release.php';
`,
});

/**
 * Node without modules, with a worker and a job that note their release in `data/`. The job lasts as long as
 * `data/hold` exists.
 *
 * @param {string} release
 * @param {string} [fault] a statement that runs for each request
 */
export const bare = (release, fault = '') => ({
  release: `${release}\n`,
  'worker.js': `const fs = require('node:fs');
const note = () => fs.appendFileSync('data/worker', 'code ${release}, file ' + fs.readFileSync('release'));
note();
setInterval(note, 500);
`,
  'job.js': `const fs = require('node:fs');
const timer = setInterval(() => {
  if (fs.existsSync('data/hold')) return fs.writeFileSync('data/held', '');
  fs.appendFileSync('data/job', 'code ${release}, file ' + fs.readFileSync('release'));
  clearInterval(timer);
}, 100);
`,
  'server.js': `const fs = require('node:fs');
const server = require('node:http').createServer(async (request, response) => {
  ${fault}
  const body = await require('node:stream/consumers').text(request);
  if (request.url === '/orders/') return response.end(fs.readFileSync('data/orders'));
  if (request.url === '/events') return response.writeHead(200, { 'content-type': 'text/event-stream' }).write('data: first\\n\\n');
  if (request.url === '/seen') {
    response.setHeader('set-cookie', ['a', 'b', 'c'].map((name) => name + '=' + 'x'.repeat(3000)));
    fs.writeFileSync(process.env.HOME + '/.settings', '');
    return response.end(JSON.stringify({ ...request.headers, bytes: body.length }));
  }
  if (request.method === 'POST') fs.appendFileSync('data/orders', body + '\\n');
  response.end('code ${release}, file ' + fs.readFileSync('release'));
});
server.on('upgrade', (_, socket) => socket.write('HTTP/1.1 101 OK\\r\\nUpgrade: websocket\\r\\nConnection: upgrade\\r\\n\\r\\n', () => socket.pipe(socket)));
server.listen(process.env.PORT, '127.0.0.1');
`,
});
