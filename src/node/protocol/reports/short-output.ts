/**
 * Shortens what a program has printed, without losing the error message.
 *
 * Keeping only the last lines would often miss the error. Node, Ruby, PHP and Java print a stack trace after
 * it, and systemd logs each restart of a crashing service. So this file picks the most useful lines, and
 * keeps them in their original order. The patterns below only decide which lines are preferred. An output
 * that matches none of them is simply cut to its last lines.
 *
 * The caller must hide secrets first, because a secret that was cut in two would no longer be recognised.
 */
import { utf8Bytes } from '../encoding/bytes.ts';

/**
 * Only this many characters of each line are matched against the patterns, so that a huge line cannot make
 * the matching slow.
 */
const judgedCharactersMax = 500;
/** A line is not cut to fewer bytes than this, because a shorter piece says nothing. */
const pieceBytesMin = 40;

/**
 * Matches the prefix that systemd's journal writes before each line, and the one that Ruby writes before an
 * error.
 */
const lead = /^(\w{3} [ \d]\d \d\d:\d\d:\d\d \S+ \S+:( |$))?(\S+:\d+:in [`'][^']*': )?/;
const colours = /\p{Cc}\[[\d;]*m/gu;
const pythonFrame = /^\s+File ".*", line \d+/;
/** Matches the line of a Go stack frame that names the file. The line before it names the function. */
const goFrame = /^\s*\S+\.(go|s):\d+( \+0x\w+.*)?$/;
/**
 * Matches the marker that replaces the middle of a very long output. The line before the marker and the line
 * after it are truncated, so they may contain part of a secret that was not recognised and hidden.
 */
const gap = /^\[… \d+ bytes left out …\]$/;
const noise = [
  /^[\s^~{}[\],]*$/,
  /^\s+at .*(:\d+|\))|^\s+\.\.\. \d+ |^Node\.js v\d|^node:\S+:\d+$|^\s+throw \w+;/,
  pythonFrame,
  goFrame,
  /^goroutine \d+ .*\]:$|^stack backtrace:|^note: .*RUST_BACKTRACE=|^ +\d+: +(0x\w+ - |\S.*::|[\w<>]+$)/,
  /^(Traceback \(most recent|The above exception was|During handling of the above)/,
  /^\s*(from )?\S+:\d+:in [`'][^']*'$/,
  /^#\d+ (\S+\(\d+\): |\[internal|\{main)|^(PHP )?Stack trace:|^\s+thrown in /,
  /^(Start(ed|ing)|Stopp(ed|ing)|Failed to start) \S+\.service/,
  /^\S+\.service: (Scheduled|Failed with|Consumed|Deactivated|Start request|.*status=1\/FAILURE)/,
];
/**
 * The patterns that recognise an error message, with the most reliable first: an exception, a label such as
 * `error:`, and a word such as "failed" or "denied".
 */
const errorSigns = [
  /(Error|Exception)( \[\w+\])?(: |\)$)|Exception$|^(Caused by: )?(\w+(\.|::))+[A-Z]\w+: |^Exception in thread|^panic: |panic(ked at| serving) |\(\w+(::\w+)+\)$/,
  /\b(error|fatal|panic|emerg)[:\]"]/i,
  /error|exception|fatal|fail|cannot|can't|could not|unable|denied|refused|not found|no such|invalid/i,
];

interface Line {
  readonly text: string;
  /** The line without the prefix that `lead` matches. */
  readonly message: string;
  /** The index of the first pattern in `errorSigns` that matches the line, or -1 if none does. */
  readonly sign: number;
  /** Whether the line is part of a stack trace, or is repeated later. */
  readonly isNoise: boolean;
}

// g[impl report.short-output]
/**
 * Shortens a program's output for a log. Stack frames and repeated lines are kept if there is room after the
 * more useful lines.
 */
export function shortOutput(output: string, bytesMax: number): string {
  if (utf8Bytes(output).length <= bytesMax) return output;
  const lines = linesOf(output);
  return lines.some(({ sign }) => sign >= 0) || lines.some(({ text, isNoise }) => isNoise && text !== '')
    ? choose(lines, bytesMax, lines.length)
    : endOf(output, bytesMax);
}

/**
 * Shortens a program's output for an error message. If the output is too long, all stack frames and repeated
 * lines are dropped.
 */
export function errorExcerpt(output: string, bytesMax: number, linesMax = bytesMax): string {
  if (utf8Bytes(output).length <= bytesMax && output.split('\n').length <= linesMax) return output;
  const lines = linesOf(output).map((line) => ({ ...line, text: line.message }));
  const telling = lines.filter(({ isNoise }) => !isNoise);
  return choose(telling.length > 0 ? telling : lines, bytesMax, linesMax);
}

/**
 * Drops repeated lines, and lines that are already in the text `shown`. Repeats are common, because a service
 * that systemd keeps restarting logs the same error each time.
 */
export function withoutRepeats(output: string, shown: string): string {
  const seen = new Set(linesOf(shown).map(({ message }) => message));
  return linesOf(output)
    .filter(({ message }) => !seen.has(message) && seen.add(message))
    .map(({ text }) => text)
    .join('\n');
}

function linesOf(output: string): readonly Line[] {
  const lines = output.split('\n').map((text) => ({ text, message: text.replace(lead, '').trimEnd() }));
  const lastPlaces = new Map(lines.map(({ message }, index) => [message, index]));
  const plain = lines.map(({ message }) => message.slice(0, judgedCharactersMax).replace(colours, ''));
  return lines.map((line, index) => {
    const [before = '', own = '', after = ''] = [-1, 0, 1].map((offset) => plain[index + offset]);
    const isNoise =
      lastPlaces.get(line.message) !== index ||
      noise.some((pattern) => pattern.test(own)) ||
      goFrame.test(after) ||
      (own.startsWith('    ') &&
        (pythonFrame.test(before) || pythonFrame.test(after) || /^ +[~^]+$/.test(after))) ||
      [before, own, after].some((one) => gap.test(one));
    return { ...line, isNoise, sign: isNoise ? -1 : errorSigns.findIndex((pattern) => pattern.test(own)) };
  });
}

/**
 * Chooses the lines that fit, in this order of priority:
 * - the line that looks most like an error message (the last one, if several are equally likely)
 * - the last line of the output
 * - the line after the error message, which may continue it
 * - the other error messages
 * - the remaining lines, from the end backwards
 */
function choose(lines: readonly Line[], bytesMax: number, linesMax: number): string {
  const backwards = lines.toReversed();
  const telling = backwards.filter(({ isNoise }) => !isNoise);
  const errors = telling.filter(({ sign }) => sign >= 0).sort((left, right) => left.sign - right.sign);
  const [[error], [last]] = [errors, telling];
  const following = error && telling[telling.indexOf(error) - 1];
  const chosen = new Map<Line, string>();
  let room = bytesMax + 1;
  for (const line of new Set([error, last, following, ...errors, ...telling, ...backwards])) {
    if (line === undefined) continue;
    // When the chosen error line is long, leave room for the output's last line, which may be the real error.
    const spared = line === error && line !== last ? utf8Bytes(`${last?.text}\n`).length : 0;
    const share = room - 1 - Math.min(spared, Math.floor(bytesMax / 4));
    const fits = utf8Bytes(line.text).length <= share;
    // Truncate a line of a stack trace only if it is very long. A truncated line would no longer be
    // recognised as part of a stack trace.
    const mayCut = share >= pieceBytesMin && (!line.isNoise || line.text.length > judgedCharactersMax);
    if (chosen.size === linesMax || !(fits || mayCut)) break;
    const text = fits ? line.text : (line.sign >= 0 ? withoutMiddle : endOf)(line.text, share, 0.8);
    chosen.set(line, text);
    room -= utf8Bytes(text).length + 1;
  }
  return lines.flatMap((line) => chosen.get(line) ?? []).join('\n');
}

export function withoutMiddle(text: string, bytesMax: number, startShare = 0.5): string {
  if (utf8Bytes(text).length <= bytesMax) return text;
  const bytesOf = (share: number) => Math.floor((bytesMax - 3) * share);
  const start = new TextDecoder().decode(utf8Bytes(text).subarray(0, bytesOf(startShare)), { stream: true });
  return `${start}…${endOf(text, bytesOf(1 - startShare))}`;
}

/** The last `bytesMax` bytes of the text, cut at a character boundary. */
function endOf(text: string, bytesMax: number): string {
  const end = utf8Bytes(text).slice(-bytesMax);
  return new TextDecoder().decode(end.subarray(end.findIndex((byte) => byte >> 6 !== 0b10)));
}
