/**
 * An SQL dump from a site and back to it, with `seedling-ctl run` over each carrier and with `ssh -C`. All
 * transfers run at the same time, on separate lines.
 */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { FieldNode } from '../field/field-node.mjs';
import { median } from '../lib/statistics.mjs';
import { startActivator } from './activator.mjs';
import { joinAll, Kiosk, newFolder, rootOf, startLeader } from './kiosk.mjs';
import { carrierFlags, farPair } from './measures.mjs';
import { startServers } from './over-ssh.mjs';

const words =
  'blood pressure normal raised follow-up in two weeks cough fever referred to the hospital no change'.split(
    ' ',
  );

/**
 * For each direction and subject: the seconds of the whole command, and the site's IP bytes. Each is the
 * median of `lines` transfers.
 */
export async function measureDump(machine, { bytes, lines }) {
  const dump = join(newFolder(), 'records.sql');
  writeFileSync(dump, dumpOf(bytes));
  const subjects = [];
  for (let line = 0; line < lines; line += 1) {
    subjects.push(['ssh', await startSsh(farPair(machine))]);
    for (const [carrier, flags] of Object.entries(carrierFlags))
      subjects.push([carrier, await startRun(farPair(machine), flags)]);
  }
  const samples = [];
  const measure = async ([subject, { near, far, prefix }]) => {
    const copy = join(newFolder(), 'copy');
    const scripts = {
      dump: `"$@" cat ${dump} </dev/null >${copy}`,
      restore: `"$@" cp /dev/stdin ${copy} <${dump}`,
    };
    const lineBytes = () => far.bytes().sent + far.bytes().received;
    for (const [direction, script] of Object.entries(scripts)) {
      writeFileSync(copy, '');
      const [startMs, before] = [performance.now(), lineBytes()];
      const [program, ...rest] = [...near.enter, 'sh', '-c', script, 'sh', ...prefix];
      await promisify(execFile)(program, rest);
      const seconds = (performance.now() - startMs) / 1_000;
      samples.push({ direction, subject, seconds, bytes: lineBytes() - before });
      if (!readFileSync(copy).equals(readFileSync(dump)))
        throw new Error(`${subject} has changed the ${direction}`);
    }
  };
  await Promise.all(subjects.map(measure));
  return { dump: mediansOf(samples, 'dump'), restore: mediansOf(samples, 'restore') };
}

function mediansOf(samples, direction) {
  const medians = {};
  for (const subject of ['ssh', ...Object.keys(carrierFlags)]) {
    const own = samples.filter((one) => one.direction === direction && one.subject === subject);
    const [seconds, bytes] = [own.map((one) => one.seconds), own.map((one) => one.bytes)];
    medians[subject] = { seconds: median(seconds), bytes: median(bytes), allSeconds: seconds };
  }
  return medians;
}

async function startRun([near, far], flags) {
  const { folder, key, commands } = new Kiosk();
  const env = { SEEDLING_HELPER: join(folder, 'helper'), SEEDLING_APP_SIGNERS: join(folder, 'app-signers') };
  const [leader, site] = [await startLeader(near), new FieldNode(far, false, { env })];
  await site.ask(...commands.trust);
  writeFileSync(join(folder, 'allow-run'), '');
  await startActivator(env);
  await joinAll(leader, [site], flags);
  const ctl = [process.execPath, join(rootOf('grove'), 'dist/src/cli/seedling-ctl.cjs')];
  const options = ['--data-dir', leader.dataDirectory, '--on', site.fingerprint, '--key', key];
  return { near, far, prefix: [...ctl, 'run', ...options, '--'] };
}

async function startSsh([near, far]) {
  const { settings } = await startServers([far]);
  return { near, far, prefix: ['ssh', '-C', '-F', settings, far.address] };
}

/** Rows as `pg_dump` writes them, the same in every run. gzip leaves about a third. */
function dumpOf(bytes) {
  let text = 'COPY public.visits (id, patient, seen_at, fee, note) FROM stdin;\n';
  for (let id = 1; text.length < bytes; id += 1) {
    const chance = createHash('sha256').update(`${id}`).digest();
    const seenAt = new Date(1.7e12 + id * 600_000 + chance[0] * 1_000).toISOString();
    const note = [...chance.subarray(1, 9)].map((byte) => words[byte % words.length]).join(' ');
    text += `${id}\t${chance.toString('hex', 16, 32)}\t${seenAt}\t${chance[9]}.50\t${note}\n`;
  }
  return `${text}\\.\n`;
}
