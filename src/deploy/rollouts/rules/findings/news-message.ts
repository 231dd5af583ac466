/**
 * Puts a notifier's news into one message for a chat or a phone. The text leaves the grove, and members
 * choose parts of it.
 */
import { groupedBy, printable, someOf, utf8Length } from '../../../../node/protocol/index.ts';
import type { AbortedTrial, AllClear, News } from './due-news.ts';
import type { TroubleFinding, TroubleSubject } from './find-troubles.ts';

/** Discord takes 2,000 characters. */
const messageCharactersMax = 1_900;
/** ntfy takes 4,096 bytes, and a label may have four for each character. */
const messageBytesMax = 3_900;
/** Only a line with a certificate's message, or with many long labels, reaches this limit. */
const lineCharactersMax = 500;

const commands = { problem: 'status', trial: 'trial', member: 'rollout' };
type Line = readonly [kind: TroubleSubject['kind'], text: string];

/** `sender`: the name of the sending node. */
export function newsMessage(sender: string, { greets, alarms, allClears, aborted }: News): string {
  const ranked = [...alarms.values()].toSorted((left, right) => rankOf(left) - rankOf(right));
  const lines: readonly Line[] = [
    ...(greets ? [['problem', 'This node will tell you here when something breaks.'] as const] : []),
    ...aborted.map((trial): Line => ['trial', abortText(trial)]),
    ...linesOf(ranked, alarmText),
    ...linesOf([...allClears.values()], allClearText),
  ];
  const kinds = new Set(lines.map(([kind]) => kind));
  const more = `More: ${[...kinds].map((kind) => `seedling-ctl ${commands[kind]}`).join(', ')}`;
  const message = (shown: readonly string[]) => {
    const leftOut = shown.length < lines.length ? [`And ${lines.length - shown.length} more.`] : [];
    return [harmless(`Grove node ${sender}:`), ...shown, ...leftOut, more].join('\n');
  };
  const shown: string[] = [];
  for (const [, text] of lines) {
    const line = harmless(text);
    if (!fits(message([...shown, line]))) break;
    shown.push(line);
  }
  return message(shown);
}

function fits(message: string): boolean {
  return message.length <= messageCharactersMax && utf8Length(JSON.stringify(message)) <= messageBytesMax;
}

/**
 * Members come last, because their lines may be more than a message holds. A hub that is off comes before the
 * sites that it cuts off.
 */
function rankOf({ kind, state = '' }: TroubleFinding): number {
  if (kind !== 'member') return 0;
  return { off: 1, silent: 1, 'cut off': 2 }[state] ?? 3;
}

function abortText({ id, hasFailed, failures }: AbortedTrial): string {
  if (!hasFailed) return `Trial ${id} was aborted by an operator.`;
  const causes = [...groupedBy(failures, ({ cause }) => cause)].map(
    ([cause, all]) => `${cause} on ${someOf([...new Set(all.map(({ label }) => label))])}`,
  );
  return `Trial ${id} has failed, and was aborted${causes.length === 0 ? '' : `: ${causes.join('; ')}`}.`;
}

/** `who`: "member clinic-7", "trial 12" or "3 members". */
type Words<One> = (one: One, who: string, verb: 'is' | 'are') => string;

/** Members of which the same is said share a line. */
function linesOf<One extends TroubleSubject>(all: readonly One[], words: Words<One>): readonly Line[] {
  const groups = groupedBy(all, (one) => words(one, one.kind === 'member' ? '' : one.name, 'is'));
  return [...groups.values()].map((group): Line => {
    // Each finding of a removed member ends with the same words.
    const names = [...new Set(group.map(({ name }) => name))];
    const [one] = group;
    if (names.length === 1) return [one.kind, `${words(one, `${one.kind} ${one.name}`, 'is')}.`];
    return [one.kind, `${words(one, `${names.length} members`, 'are')} (${someOf(names)}).`];
  });
}

const alarmText: Words<TroubleFinding> = ({ kind, name, state, what, detail = what }, who, verb) => {
  const head = kind === 'problem' ? name : `${who.charAt(0).toUpperCase()}${who.slice(1)} ${verb} ${state}`;
  return detail === undefined ? head : `${head}: ${detail}`;
};

const allClearText: Words<AllClear> = ({ kind, name, state, what, isRemoved }, who, verb) => {
  if (kind === 'problem') return `Resolved: ${name}${what === undefined ? '' : `: ${what}`}`;
  if (isRemoved) return `Resolved: ${who} ${verb === 'is' ? 'was' : 'were'} removed from the grove`;
  if (what !== undefined) return `Resolved on ${who}: ${what}`;
  return `Resolved: ${who} ${verb} no longer ${kind === 'trial' ? 'paused' : (state ?? 'away')}`;
};

/**
 * Chats make mentions of `@name` and `<!channel>`, and links of `<URL|text>` and `[text](URL)`. Some also
 * decode `&#64;`. Their escapes differ, so each of these characters becomes its full-width twin, which looks
 * alike and means nothing to any of them.
 */
function harmless(text: string): string {
  const fullWidthOffset = 0xfee0;
  return printable(text, lineCharactersMax).replace(/[@<>[\]&|]/g, (character) =>
    String.fromCharCode(character.charCodeAt(0) + fullWidthOffset),
  );
}
