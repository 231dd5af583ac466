/**
 * Judges a history by docs/guarantees.md. An exception that the page states is counted, and any other anomaly
 * is a breach. The checker is written from the page and the specification. It imports nothing of the product,
 * so that they share no mistake.
 */
import { isDeepStrictEqual } from 'node:util';
import type { EntryOf, History } from '../history.ts';
import { type Breach, breach, breachTable, type Exception, type Finding, stated } from './findings.ts';
import { buildsOn, judgeLosses } from './losses.ts';
import { Observed } from './observed.ts';
import { isOlder, type Version } from './versions.ts';

export interface Judgement {
  readonly breaches: readonly { readonly kind: Breach; readonly detail: string; readonly canHeal: boolean }[];
  readonly exceptions: readonly { readonly kind: Exception; readonly detail: string }[];
  readonly counts: { readonly [what: string]: number };
}

const judges = [
  judgeVersions,
  judgeSteps,
  judgeRestores,
  judgeAnswers,
  judgeLosses,
  judgeValues,
  judgeVerdicts,
  judgeEnd,
];

export function check(history: History): Judgement {
  const run = new Observed(history);
  const findings = judges.flatMap((judge) => [...judge(run)]);
  const firstMs = history.entries[0]?.atMs ?? 0;
  const placed = ({ at, detail }: Finding) =>
    `${((at.atMs - firstMs) / 1_000).toFixed(1)} s, n${at.node}: ${detail}`;
  const writes = run.all('request').filter(({ mark }) => mark !== undefined);
  const ended = (wanted: string) => writes.filter(({ outcome }) => outcome === wanted).length;
  return {
    breaches: findings.flatMap((found) =>
      'breach' in found ? { kind: found.breach, detail: placed(found), ...breachTable[found.breach] } : [],
    ),
    exceptions: findings.flatMap((found) =>
      'exception' in found ? { kind: found.exception, detail: placed(found) } : [],
    ),
    counts: {
      writes: writes.length,
      ok: ended('ok'),
      refused: ended('refused'),
      unanswered: ended('unknown'),
      faults: run.all('fault').length,
      terms: new Set(run.versions.map(({ term }) => term)).size,
      reads: run.reads.length,
    },
  };
}

function* judgeVersions(run: Observed): Iterable<Finding> {
  const numbers = new Map<string, Version>();
  for (const version of run.versions) {
    const name = run.name(version);
    if (!version.isSigned || !wasAskedToLead(run, version))
      yield breach('no rightful leader signed a version', version, name);
    const number = `${version.term} ${version.seq}`;
    if (numbers.has(number))
      yield run.mayBeSignedTwice(version)
        ? stated('a number with other content', version, name)
        : breach('a number has two contents', version, name);
    numbers.set(number, version);
  }
}

/**
 * Node 0 founds the grove. Any other leader needs a hand-over to it, which has the rank 0, or a `take-over`
 * on it.
 */
function wasAskedToLead(run: Observed, { leader, grant }: Version): boolean {
  const node = run.nodeOf(leader);
  if (grant.rank === undefined && grant.recovery === undefined) return node === 0;
  return run
    .all('request')
    .some((request) => (grant.rank === 0 ? request.successor === leader : isTakeOverOn(node, request)));
}

function isTakeOverOn(node: number, request: EntryOf<'request'>): boolean {
  return request.node === node && request.method.endsWith('take-over');
}

function* judgeSteps(run: Observed): Iterable<Finding> {
  for (const step of run.steps) {
    const { node, from, to } = step;
    const detail = `from ${run.name(from)} to ${run.name(to)}`;
    if (isOlder(to.order, from.order)) yield breach('a node returned to an older version', step, detail);
    if (from.term !== to.term) continue;
    if (!run.lists(from, node) && !run.lists(to, node))
      yield breach('a revoked member got a later version', step, detail);
    if (from.seq === to.seq && !run.all('fork').some(({ seq }) => seq === to.seq))
      yield breach('a fork was not reported', step, detail);
  }
}

/** A restored node has at least the version that it held when its last backup began. */
function* judgeRestores(run: Observed): Iterable<Finding> {
  for (const restore of run.all('restored')) {
    const { node, atMs } = restore;
    const backup = run
      .all('request')
      .findLast(
        (one) => one.node === node && one.method === 'backup' && one.outcome === 'ok' && one.atMs < atMs,
      );
    const held = run.reads.findLast(
      (read) => read.node === node && read.atMs < (backup?.beganMs ?? 0),
    )?.version;
    const back = run.readAfter(node, atMs)?.version;
    if (held !== undefined && back !== undefined && isOlder(back.order, held.order))
      yield breach('a restore lost what its backup had', restore, `${run.name(back)}, not ${run.name(held)}`);
  }
}

function* judgeAnswers(run: Observed): Iterable<Finding> {
  for (const write of run.all('request')) {
    const { mark, outcome, seq = 0, expects } = write;
    if (mark === undefined) continue;
    const having = run.versions.filter(({ marks }) => marks.has(mark));
    if (outcome === 'refused' && having.length > 0)
      yield breach('a refused change was published', write, `${mark}: ${write.message}`);
    if (outcome !== 'ok') continue;
    // Perhaps no node read version `seq`. So check that no earlier version has the write, and that the leader
    // has reached `seq`.
    const next = run.readAfter(write.node, write.atMs)?.version;
    if (having.some((version) => version.seq < seq) || (next?.marks.has(mark) && next.seq < seq))
      yield breach('an ok names the wrong version', write, `${mark} is in a version before ${seq}`);
    if (isRestoredAlone(run, write))
      yield breach('a restored leader answered ok without a member', write, mark);
    if (expects !== undefined) yield* judgeCompareAndSet(run, write, run.version(expects), having);
  }
}

/** `take-over` on the restored node is the operator's decision to go on without the members. */
function isRestoredAlone(run: Observed, write: EntryOf<'request'>): boolean {
  return run.all('restored-alone').some(({ node, beganMs, atMs }) => {
    const isMeanwhile = (request: EntryOf<'request'>) => request.beganMs > beganMs && request.beganMs < atMs;
    const tookOver = run
      .all('request')
      .some((request) => isTakeOverOn(node, request) && isMeanwhile(request));
    return write.node === node && isMeanwhile(write) && write.atMs < atMs && !tookOver;
  });
}

function* judgeCompareAndSet(
  run: Observed,
  write: EntryOf<'request'>,
  expected: Version,
  having: readonly Version[],
): Iterable<Finding> {
  const detail = `${write.mark} expected ${run.name(expected)}, and made version ${write.seq}`;
  const isNext = write.seq === expected.seq + 1;
  const made = having.find(({ seq }) => seq === write.seq);
  const isOnExpected =
    having.every((version) => buildsOn(version, expected)) &&
    (made?.marks.size ?? 0) <= expected.marks.size + 1;
  if (isNext && isOnExpected) return;
  // A takeover leaves 1,000 numbers out, so lower ones return only after a restore.
  const isCancelled = expected.seq > 1_000 && having.every(({ term }) => term !== expected.term);
  const mayHaveReturned = isCancelled || run.all('restored').some(({ atMs }) => atMs <= write.atMs);
  yield isNext && mayHaveReturned
    ? stated('expect_seq on other content', write, detail)
    : breach('a compare-and-set built on another version', write, detail);
}

function* judgeValues(run: Observed): Iterable<Finding> {
  for (const params of run.all('params')) {
    const version = run.version(params.signature);
    if (run.lists(version, params.node) && !isDeepStrictEqual(params.values, version.values))
      yield breach('params are not those of the version', params, run.name(version));
  }
  const last = new Map<string, EntryOf<'watched'>>();
  for (const call of run.all('watched')) {
    const { node, name, values } = call;
    const [value = null, other] = values;
    const earlier = last.get(`${node} ${name}`);
    if (value === null && other === null && earlier === undefined) continue;
    last.set(`${node} ${name}`, call);
    const having = run.versions.filter((version) => version.values[name] === value);
    const detail = `${name} went from ${earlier?.values[0]} to ${values.join(' and ')}`;
    if (value !== other) yield breach('a watcher got values of two versions', call, detail);
    else if (value === null) yield breach('a node lost its last values', call, detail);
    else if (having.length > 0 && !having.some((version) => run.lists(version, node)))
      yield breach('a revoked member read a later value', call, detail);
    else if (earlier !== undefined && wentBack(run, earlier, call))
      yield breach('a watcher returned to an older value', call, detail);
  }
}

/**
 * A value is the mark of its write. It may return with a restore, or with a version that lacks the later
 * write.
 */
function wentBack(run: Observed, earlier: EntryOf<'watched'>, call: EntryOf<'watched'>): boolean {
  const { node, name } = call;
  const [before, now] = [String(earlier.values[0]), String(call.values[0])];
  const isEarlierValue =
    before !== now && run.versions.find(({ values }) => values[name] === before)?.marks.has(now);
  const hasLostWrite = run.readAfter(node, call.atMs)?.version.marks.has(before) !== true;
  const hasSteppedAway = run.steps.some(
    (step) => step.node === node && step.atMs > earlier.atMs && !step.to.marks.has(before),
  );
  return (
    isEarlierValue === true &&
    !hasLostWrite &&
    !hasSteppedAway &&
    !run.wasRestored(node, earlier.atMs, call.atMs)
  );
}

function* judgeVerdicts(run: Observed): Iterable<Finding> {
  for (const verdict of run.all('verdict')) {
    const version = run.version(verdict.signature);
    for (const node of verdict.upToDate.map((fingerprint) => run.nodeOf(fingerprint))) {
      const next = run.readAfter(node, verdict.atMs);
      if (next === undefined || !isOlder(next.version.order, version.order)) continue;
      if (run.wasRestored(node, version.atMs, next.atMs)) continue;
      const detail = `n${node} has ${run.name(next.version)}, not ${run.name(version)}`;
      yield breach('a member was called up to date without the version', verdict, detail);
    }
  }
}

/** Checks the guarantees about the final state, after all faults have ended. */
function* judgeEnd(run: Observed): Iterable<Finding> {
  const { final } = run;
  for (const death of run.all('died')) yield breach('a node died by itself', death, death.stderr);
  for (const read of run.lastReads) {
    const { node, version } = read;
    const leads = node === run.nodeOf(final.leader);
    const write = run.all('request').findLast((request) => request.isLast && request.node === node);
    const answersOk = write?.outcome === 'ok' && run.nodeOf(version.leader) === node;
    if (answersOk !== leads)
      yield breach(
        'after the faults, not just the one leader answers ok',
        read,
        write?.message ?? run.name(version),
      );
    if (!run.lists(final, node)) continue;
    if (version !== final) {
      yield breach(
        'a member did not get the newest version',
        read,
        `${run.name(version)}, not ${run.name(final)}`,
      );
      continue;
    }
    for (const name of ['left', 'host']) {
      const call = run.all('watched').findLast((own) => own.node === node && own.name === name);
      if ((call?.values[0] ?? undefined) !== final.values[name])
        yield breach('a watcher did not get the newest values', read, `${name} is ${call?.values[0]}`);
    }
  }
}
