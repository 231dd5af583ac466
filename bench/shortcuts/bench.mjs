/**
 * Measures code that is written for speed beside its plain form. A shortcut that saves less than a tenth
 * should be deleted.
 */
import { hash } from 'node:crypto';
import { fileOf } from '../lib/builds.mjs';
import { figure, table, verdict } from '../lib/report.mjs';
import { median } from '../lib/statistics.mjs';

const protocol = (path) => import(fileOf('grove', `src/node/protocol/${path}.js`));
const { canonicalBytes } = await protocol('encoding/canonical');
const { printPayload } = await protocol('encoding/print-payload');
const { readCanonicalObject } = await protocol('encoding/read-canonical');
const { recordWith } = await protocol('reports/by-fingerprint');
const { diffCanonical, patchedPayload } = await protocol('payload/payload-patch');

const cases = {
  'read only the patched fields of a payload, instead of all': (members) => {
    const withValue = (value) => ({ members, params: [{ kind: 'text', name: 'greeting', value }] });
    const base = { payload: withValue('hello'), canonical: canonicalBytes(withValue('hello')) };
    const next = canonicalBytes(withValue('kia ora'));
    const splices = diffCanonical(base.canonical, next);
    return { plain: () => readCanonicalObject(next), shortcut: () => patchedPayload(base, splices, next) };
  },
  'print only the new entries of a payload, instead of all': (members) => {
    const draft = () => ({ members, params: [{ kind: 'text', name: 'greeting', value: 'hello' }] });
    return { plain: () => canonicalBytes(draft()), shortcut: () => printPayload(draft()) };
  },
  'copy the address book with `recordWith`, instead of a spread': (members) => {
    const book = Object.fromEntries(members.map((member) => [member.fp, member]));
    const [row] = members;
    return { plain: () => ({ ...book, [row.fp]: row }), shortcut: () => recordWith(book, [[row.fp, row]]) };
  },
};

export function benchShortcuts({ members: count, rounds }) {
  const members = Array.from({ length: count }, (_, index) => ({
    fp: hash('sha256', String(index)),
    label: `site-${index}`,
  }));
  const data = Object.entries(cases).map(([name, prepare]) => ({
    name,
    ...inTurn(prepare(members), rounds),
  }));
  const rows = data.map(({ name, plainMs, shortcutMs }) => {
    const ratio = shortcutMs / plainMs;
    return [name, figure(plainMs), figure(shortcutMs), `${figure(ratio)} ${verdict(ratio, { atMost: 0.9 })}`];
  });
  return {
    title: 'Shortcuts',
    tables: [table([`with ${count} members`, 'plain (ms)', 'shortcut (ms)', 'ratio'], rows)],
    notes: [`The median of ${rounds} calls of each form, in turn. Each row times that one step alone.`],
    data,
  };
}

function inTurn({ plain, shortcut }, rounds) {
  const samples = Array.from({ length: rounds }, () => [timed(plain), timed(shortcut)]);
  return { plainMs: median(samples.map(([ms]) => ms)), shortcutMs: median(samples.map(([, ms]) => ms)) };
}

function timed(run) {
  const before = performance.now();
  if (run() === null) throw new Error('the reader refused the payload of the bench');
  return performance.now() - before;
}
