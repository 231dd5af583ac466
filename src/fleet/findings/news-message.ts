/** Puts a notifier's news into one message for a chat or a phone. The text leaves the grove, and members choose parts of it. */
import { printable, utf8Length } from '../../protocol/index.ts';
import type { AbortedTrial, News } from './due-news.ts';
import type { Finding, Subject } from './find-troubles.ts';

/** Discord takes 2,000 characters. */
const messageCharactersMax = 1_900;
/** ntfy takes 4,096 bytes, and a label may have four for each character. */
const messageBytesMax = 3_900;
/** Only a line with a certificate's message can be longer. */
const lineCharactersMax = 500;

const commands = { problem: 'status', trial: 'trial', member: 'rollout' };
type Line = readonly [kind: Subject['kind'], text: string];

// i[impl notify.message]
/** `sender`: the name of the sending node. Members come last, because a hub's failure brings more of them than a message holds. */
export function newsMessage(sender: string, { greets, alarms, allClears, aborted }: News): string {
  const lines: readonly Line[] = [
    ...(greets ? [['problem', 'This node will tell you here when something breaks.'] as const] : []),
    ...aborted.map((trial): Line => ['trial', abortText(trial)]),
    ...[...alarms.values()].map((finding): Line => [finding.kind, alarmText(finding)]),
    ...[...allClears.values()].map((subject): Line => [subject.kind, allClearText(subject)]),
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

function abortText({ id, hasFailed }: AbortedTrial): string {
  return `Trial ${id} ${hasFailed ? 'has failed, and was aborted' : 'was aborted by an operator'}.`;
}

function alarmText({ kind, name, state = 'paused', detail }: Finding): string {
  const head = kind === 'problem' ? name : `${kind === 'trial' ? 'Trial' : 'Member'} ${name} is ${state}`;
  return detail === undefined ? `${head}.` : `${head}: ${detail}.`;
}

function allClearText({ kind, name, isRemoved }: Subject & { readonly isRemoved: boolean }): string {
  if (kind === 'problem') return `Resolved: ${name}.`;
  if (kind === 'trial') return `Resolved: trial ${name} is no longer paused.`;
  return `Resolved: member ${name} ${isRemoved ? 'was removed from the grove' : 'is well again'}.`;
}

// i[impl notify.harmless]
/**
 * Chats make mentions of `@name` and `<!channel>`, and links of `<URL|text>` and `[text](URL)`. Some also decode `&#64;`. Their
 * escapes differ, so each of these characters becomes its full-width twin, which looks alike and means nothing to any of them.
 */
function harmless(text: string): string {
  const fullWidthOffset = 0xfee0;
  return printable(text, lineCharactersMax).replace(/[@<>[\]&|]/g, (character) =>
    String.fromCharCode(character.charCodeAt(0) + fullWidthOffset),
  );
}
