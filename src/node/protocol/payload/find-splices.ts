/**
 * Computes the patch that turns one canonical payload into the next. A patch is a list of splices, and each
 * splice replaces one range of bytes.
 *
 * Members pay for every byte that they receive, so a patch should contain only what changed, and not the
 * unchanged params between two changes. The search therefore follows the structure of the JSON. It pairs up
 * the fields of two objects by name, and the elements of two arrays by their text. It then compares each pair
 * recursively, and replaces the bytes between the pairs.
 *
 * A poor pairing makes a patch longer but never wrong, because every byte lies either in a pair or between
 * two pairs.
 */
import { dataViewOf } from '../encoding/bytes.ts';
import { entriesOf, keyOf, type Range, textOf } from '../encoding/canonical-entries.ts';
import { payloadSplicesMax } from '../limits.ts';
import type { Splice } from '../types.ts';

interface Sides<Side> {
  readonly base: Side;
  readonly next: Side;
}

type Bytes = Sides<Uint8Array> & { readonly views: Sides<DataView> };
/** A byte range in the base payload, and the range that replaces it in the next payload. */
type Pair = Sides<Range>;

/**
 * The approximate overhead of one splice in a message, in bytes. A changed range that is no longer than this
 * is replaced whole, because splitting it into more splices cannot save anything.
 */
const spliceBytes = 16;

// g[impl payload.patch]
/**
 * Returns the splices that turn the canonical bytes of `base` into those of `next`, one for each entry that
 * is changed, added or removed.
 */
export function diffCanonical(
  base: Uint8Array,
  next: Uint8Array,
  splicesMax = payloadSplicesMax,
): readonly Splice[] {
  const whole = { base: { start: 0, end: base.length }, next: { start: 0, end: next.length } };
  const views = { base: dataViewOf(base), next: dataViewOf(next) };
  const changes = joinNearest(changesIn({ base, next, views }, whole), splicesMax);
  return changes.map((change) => [change.base.start, lengthOf(change.base), textOf(next, change.next)]);
}

function changesIn(bytes: Bytes, pair: Pair): readonly Pair[] {
  const [differing] = differingPart(bytes, pair);
  if (differing === undefined) return [];
  if (Math.min(lengthOf(differing.base), lengthOf(differing.next)) <= spliceBytes) return [differing];
  const entries = pairEntries(bytes, pair, differing);
  if (entries.length === 0) return [differing];
  const changes: (readonly Pair[])[] = [];
  let done = { base: pair.base.start, next: pair.next.start };
  const replaceUpTo = (base: number, next: number) =>
    differingPart(bytes, { base: { start: done.base, end: base }, next: { start: done.next, end: next } });
  for (const entry of entries) {
    changes.push(replaceUpTo(entry.base.start, entry.next.start), changesIn(bytes, entry));
    done = { base: entry.base.end, next: entry.next.end };
  }
  // If all that remains is the suffix that both ranges share, do not compare it again. It may be megabytes
  // long.
  const isInCommonEnd =
    done.base >= differing.base.end && done.base - differing.base.end === done.next - differing.next.end;
  return [...changes.flat(), ...(isInCommonEnd ? [] : replaceUpTo(pair.base.end, pair.next.end))];
}

/**
 * Matches the JSON entries (fields or array elements) of the base payload with those of the next payload,
 * within the range where the payloads differ. If an entry was removed and another was added in the same
 * position, the two are matched as well, because that was probably an edit.
 */
function pairEntries(bytes: Bytes, pair: Pair, differing: Pair): readonly Pair[] {
  const keyed = (side: keyof Pair) =>
    entriesOf(bytes[side], pair[side], differing[side]).map((range) => ({
      range,
      key: keyOf(bytes[side], range),
    }));
  const [before, after] = [keyed('base').reverse(), keyed('next').reverse()];
  /**
   * For each key, the number of unpaired entries in the base minus the number in the next payload. A positive
   * number means that entries were removed, and a negative number that entries were added.
   */
  const surplus = new Map<string, number>();
  const count = (key: string, step: number) => surplus.set(key, (surplus.get(key) ?? 0) + step);
  for (const { key } of before) count(key, 1);
  for (const { key } of after) count(key, -1);
  const pairs: Pair[] = [];
  for (let base = before.pop(), next = after.pop(); base !== undefined && next !== undefined;) {
    const goes = (surplus.get(base.key) ?? 0) > 0;
    const comes = (surplus.get(next.key) ?? 0) < 0;
    const isPair = base.key === next.key || goes === comes;
    if (isPair) pairs.push({ base: base.range, next: next.range });
    if (isPair || goes) {
      count(base.key, -1);
      base = before.pop();
    }
    if (isPair || comes) {
      count(next.key, 1);
      next = after.pop();
    }
  }
  return pairs;
}

/**
 * Trims the common prefix and suffix off the two ranges, without cutting through a UTF-8 character. Returns a
 * list with that one trimmed pair, or an empty list if the ranges are equal.
 */
function differingPart({ base, next, views }: Bytes, pair: Pair): readonly Pair[] {
  const shorter = Math.min(lengthOf(pair.base), lengthOf(pair.next));
  const head = commonHead(views, pair, shorter);
  if (head === lengthOf(pair.base) && head === lengthOf(pair.next)) return [];
  const tail = commonTail(views, pair, shorter - head);
  let [start, nextStart] = [pair.base.start + head, pair.next.start + head];
  let [end, nextEnd] = [pair.base.end - tail, pair.next.end - tail];
  while (isContinuation(next[nextStart]) || isContinuation(base[start])) {
    start -= 1;
    nextStart -= 1;
  }
  while (isContinuation(next[nextEnd]) || isContinuation(base[end])) {
    end += 1;
    nextEnd += 1;
  }
  return [{ base: { start, end }, next: { start: nextStart, end: nextEnd } }];
}

/**
 * Returns the length of the ranges' common prefix in bytes. Two successive payloads are nearly equal, so the
 * loop compares four bytes at a time for speed.
 */
function commonHead({ base: one, next: other }: Sides<DataView>, pair: Pair, bytesMax: number): number {
  const [start, otherStart] = [pair.base.start, pair.next.start];
  let bytes = 0;
  while (bytes + 4 <= bytesMax && one.getInt32(start + bytes) === other.getInt32(otherStart + bytes))
    bytes += 4;
  while (bytes < bytesMax && one.getInt8(start + bytes) === other.getInt8(otherStart + bytes)) bytes += 1;
  return bytes;
}

/** Returns the length of the ranges' common suffix in bytes. */
function commonTail({ base: one, next: other }: Sides<DataView>, pair: Pair, bytesMax: number): number {
  const [end, otherEnd] = [pair.base.end, pair.next.end];
  let bytes = 0;
  while (bytes + 4 <= bytesMax && one.getInt32(end - bytes - 4) === other.getInt32(otherEnd - bytes - 4))
    bytes += 4;
  while (bytes < bytesMax && one.getInt8(end - bytes - 1) === other.getInt8(otherEnd - bytes - 1)) bytes += 1;
  return bytes;
}

/**
 * Merges neighbouring changes until at most `splicesMax` splices remain, because receivers accept no more.
 * The changes that are closest together are merged first.
 *
 * A raised capacity allows more splices than the default limit, `payloadSplicesMax`. These extra splices are
 * used only where they save bytes: the unchanged gap between two changes must be longer than the overhead of
 * a splice.
 */
function joinNearest(changes: readonly Pair[], splicesMax: number): readonly Pair[] {
  const gaps = changes.map(({ base }, index) => ({
    index,
    bytes: base.start - (changes[index - 1]?.base.end ?? Number.NEGATIVE_INFINITY),
  }));
  const longest = gaps
    .sort((one, other) => other.bytes - one.bytes)
    .slice(0, splicesMax)
    .filter(({ bytes }, rank) => rank < payloadSplicesMax || bytes > spliceBytes);
  const beginsSplice = new Set(longest.map(({ index }) => index));
  const joined: Pair[] = [];
  for (const [index, change] of changes.entries()) {
    const first = beginsSplice.has(index) ? change : (joined.pop() ?? change);
    joined.push({
      base: { start: first.base.start, end: change.base.end },
      next: { start: first.next.start, end: change.next.end },
    });
  }
  return joined;
}

function lengthOf({ start, end }: Range): number {
  return end - start;
}

/** Whether this is a UTF-8 continuation byte, that is, any byte of a character except the first. */
function isContinuation(byte: number | undefined): boolean {
  return byte !== undefined && (byte & 0xc0) === 0x80;
}
