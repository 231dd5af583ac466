/**
 * The services of the recipes behind nginx come back after a crash. The parts `recipes`, `lists` and
 * `restore` kill the other recipes'.
 */
import assert from 'node:assert/strict';
import { setUpReader } from './deploying.mjs';
import { serveRepository } from './going-live.mjs';
import { say } from './machines.mjs';
import { crash, foundGrove } from './recipes.mjs';

/**
 * @param {import('./machines.mjs').Site} site
 * @param {string} image
 * @param {string} repository with `livePackages`
 */
export async function tryCrashes(site, image, repository) {
  const [leader, member] = await Promise.all([site.boot('leader', 1, image), site.boot('site-1', 3, image)]);
  await foundGrove(leader, [member]);
  serveRepository(site, leader, repository);
  const { type } = await setUpReader(leader, [member]);
  await type(`mkdir site; echo Hello >site/index.html
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout site.key -out site.crt \\
      -subj /CN=shop.example.org -addext subjectAltName=DNS:shop.example.org
    seedling-ctl set https-names --kind multiline shop.example.org
    seedling-ctl set https-certificate --kind multiline --file site.crt
    seedling-ctl set https-key --kind password --on site-1 --file site.key`);
  for (const { recipe, app, url, unit } of [
    { recipe: 'static-files', app: 'files', url: 'http://127.0.0.1:8088/' },
    { recipe: 'web-service', app: 'shop', url: 'http://127.0.0.1:8080/', unit: 'shop@*' },
    { recipe: 'web-site', app: 'wiki', url: 'http://127.0.0.1:8090/', unit: 'wiki.php@*' },
    { recipe: 'https', app: 'https', url: 'http://127.0.0.1:8080/' },
  ]) {
    await type(`seedling-ctl apps new ${app} --from ${recipe}
      seedling-ctl apps deploy ${app}.yaml --on sites --timeout 9m`);
    // Each recipe must do without the others.
    const own = await member.run('ls /etc/systemd/system/nginx.service.d');
    assert.match(own, /^[\w-]+\.conf$/);
    for (const killed of ['nginx', ...(unit ? [unit] : [])]) {
      await crash(member, killed);
      await member.shows(`curl -fsS ${url}`, /Hello/);
    }
    await member.run(`seedling-ctl apps hold ${app}; rm /etc/systemd/system/nginx.service.d/${own}`);
    say(`the services of ${recipe} come back after a crash`);
  }
}
