/** One value cuts ten members off from their grove, and each rolls back with the recipe for nftables. */
import assert from 'node:assert/strict';
import { say, until } from './machines.mjs';
import { copyRecipe, foundGrove } from './recipes.mjs';

/** @typedef {import('./machines.mjs').Machine} Machine */

const members = 10;
/** `within` of the recipe, and a minute. */
const backWithinMs = 120_000;
const stateful = 'ct state established,related accept';

/**
 * @param {import('./machines.mjs').Site} site
 * @param {string} image
 */
export async function tryFirewall(site, image) {
  const leader = await site.boot('head', 100, image);
  /** @type {Machine[]} */
  const clinics = [];
  for (let number = 101; number <= 100 + members; number += 1)
    clinics.push(await site.boot(`clinic-${number}`, number, image));
  await foundGrove(leader, clinics);
  /** @param {(clinic: Machine) => Promise<unknown>} act */
  const everywhere = (act) => Promise.all(clinics.map(act));
  const inForce = (/** @type {string} */ net, withinMs = backWithinMs) =>
    everywhere((clinic) =>
      clinic.shows('nft list chain inet filter output', new RegExp(`daddr != ${net} `), withinMs),
    );
  const runs = (/** @type {Machine} */ clinic) =>
    clinic.ask('apps show firewall').then(({ operations }) => operations[0].id);
  let good = '192.0.2.0/24';

  /** @param {string} bad @param {string} next @param {boolean} isKilled */
  async function cutOff(bad, next, isKilled) {
    await leader.run('seedling-ctl grove rollout --wait');
    let since = performance.now();
    await leader.run(`seedling-ctl grove param set grove-net ${bad}`);
    await inForce(bad);
    if (isKilled) {
      await everywhere(async (clinic) => {
        const mainPid = 'systemctl show --value --property=MainPID seedlingd';
        const killed = await clinic.run(mainPid);
        await clinic.run(`kill -9 ${killed}`);
        await clinic.shows(`test $(${mainPid}) != ${killed}; systemctl is-active seedlingd`, /^active/);
      });
      since = performance.now();
    }
    const left = () => backWithinMs - (performance.now() - since);
    await inForce(good, left());
    let said = '';
    const namesAll = async () => {
      said = (await leader.attempt('seedling-ctl --json rollout')).output;
      return clinics.every(({ name }) => new RegExp(`${name}[^"]*undid grove-net`).test(said));
    };
    await until(() => `the leader names every member:\n${said}`, namesAll, left());
    const seconds = Math.round((performance.now() - since) / 1_000);

    const before = await everywhere(runs);
    await leader.run(`seedling-ctl grove param set note ${bad}`);
    await everywhere((clinic) => clinic.shows('seedling-ctl grove param get note', new RegExp(bad)));
    assert.deepEqual(await everywhere(runs), before, 'the value is not tried again');
    good = next;
    await leader.run(`seedling-ctl grove param set grove-net ${good} --wait`);
    await inForce(good);
    return `all ${members} are back and named after ${seconds} s, and the next value arrives`;
  }

  const { onLeader, onMember } =
    clinics.map((clinic) => copyRecipe(clinic, 'nftables.yaml'))[0] ?? assert.fail();
  await leader.run(onLeader);
  await everywhere((clinic) => clinic.run(onMember));
  await inForce(good);
  say(`behind a stateful firewall: ${await cutOff('198.51.100.0/24', '192.0.2.0/25', false)}`);
  say(`with kill -9 during the probation: ${await cutOff('198.51.100.0/25', '192.0.2.64/26', true)}`);

  await everywhere((clinic) => {
    const recipe = clinic.read('nftables.yaml');
    assert.ok(recipe.includes(stateful));
    clinic.write(
      'nftables.yaml',
      recipe.replaceAll(stateful, 'ip saddr { {{grove-net}} } th sport 7891 accept'),
    );
    return clinic.run(onMember);
  });
  await everywhere((clinic) =>
    clinic.shows('nft list ruleset; seedling-ctl grove mappings', /sport 7891.*in-sync/s),
  );
  say(`behind a plain firewall: ${await cutOff('198.51.100.0/26', '192.0.2.96/27', false)}`);
}
