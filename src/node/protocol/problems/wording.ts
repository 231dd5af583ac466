/**
 * A `Wording` is a sentence for people, together with the commands that it suggests as data for programs.
 *
 * Advice has three kinds of readers: an operator in a terminal, the inspector page, which offers buttons, and
 * scripts. A program must not search the sentence for commands, because it would break when the sentence is
 * reworded. So a sentence is put together with `say` from text and steps. A step is a command that the
 * operator can run. It is both printed in the sentence and added to `actions`.
 *
 * The sentence spells a step as a person types it: `revoke clinic-7`. The action spells the same step as
 * `grove revoke 3fa2b1c09d7e`. Every release understands that long form, and the fingerprint stays valid when
 * the member is renamed.
 */
import { shortFingerprint } from '../crypto/keys.ts';

// `Action` is declared as a type, because TypeScript does not accept an interface where `Json` is expected.
/** A command that the operator can run as a next step. */
export type Action = {
  /** The whole command line. A word in capitals, such as FILE, is for the operator to fill in. */
  readonly run: string;
  /** The command of `seedling-ctl`, such as `apps retry`, or the name of another program. */
  readonly command: string;
  readonly args: readonly string[];
  /**
   * Where to run the command. `here` is the node that answered. `member` is the member that `fingerprint`
   * names, or any other member if `fingerprint` is absent.
   */
  readonly on: 'here' | 'leader' | 'member';
  readonly fingerprint?: string;
  /**
   * Where the sentence quotes this command, in UTF-16 units, so that a client can show a button there. Absent
   * if it is not quoted.
   */
  readonly span?: { readonly from: number; readonly to: number };
};

export interface Wording {
  readonly text: string;
  readonly actions: readonly Action[];
}

type Part = Wording | string | number;

/**
 * A template tag that builds a `Wording`. Its placeholders may be text, numbers, suggested commands (see
 * `step`) or other wordings, whose commands are all collected in `actions`.
 */
export function say(texts: TemplateStringsArray, ...parts: readonly Part[]): Wording {
  const all: Part[] = [];
  for (const [index, text] of texts.entries()) all.push(text, parts[index] ?? '');
  return joinWordings(all);
}

export function joinWordings(parts: readonly Part[]): Wording {
  let text = '';
  const actions: Action[] = [];
  for (const part of parts) {
    for (const action of typeof part === 'object' ? part.actions : []) {
      const { span } = action;
      actions.push(
        span === undefined
          ? action
          : { ...action, span: { from: text.length + span.from, to: text.length + span.to } },
      );
    }
    text += typeof part === 'object' ? part.text : part;
  }
  return { text, actions };
}

/**
 * An argument of a suggested command. It is either a plain word, or a member, which is printed by its label
 * or its fingerprint.
 */
type Argument = string | { readonly fingerprint: string; readonly label?: string | undefined };

/** Suggests a command of `seedling-ctl`, and prints it without the program's name. */
export function step(command: string, ...args: readonly Argument[]): Wording {
  return quoted(typedLine(command, args), ctlAction(command, args));
}

/** Suggests a command of `seedling-ctl`, and prints it with the program's name. */
export function ctlStep(command: string, ...args: readonly Argument[]): Wording {
  return quoted(`seedling-ctl ${typedLine(command, args)}`, ctlAction(command, args));
}

function ctlAction(command: string, given: readonly Argument[]): Action {
  const args = given.map((one) => (typeof one === 'string' ? one : shortFingerprint(one.fingerprint)));
  return { run: ['seedling-ctl', command, ...args].join(' '), command, args, on: 'here' };
}

function typedLine(command: string, args: readonly Argument[]): string {
  return [shortSpelling(command), ...args.map(typedWord)].join(' ');
}

/**
 * Shortens a command to the form that the manual uses. For example, `grove param set` becomes `set`, and
 * `seedling-ctl grove join …` becomes `seedling-ctl join …`.
 */
export function shortSpelling(command: string): string {
  return command.replace(/^(seedling-ctl )?grove (?:param )?/, '$1');
}

/**
 * Writes an argument as a person would type it. A member is normally named by its label. But operators paste
 * advice into a shell, so the fingerprint is used if the label contains shell syntax or looks like an option.
 */
function typedWord(argument: Argument): string {
  if (typeof argument === 'string') return argument;
  const { fingerprint, label = '' } = argument;
  return labelWord(label, shortFingerprint(fingerprint));
}

/** Quotes the text, if necessary, so that a shell reads it as one word. */
export function shellWord(text: string): string {
  return /^[\w./:=+-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
}

/**
 * Writes a label as one word for a shell, in quotes if necessary. Returns `otherwise` if the label would be
 * unsafe even in quotes.
 */
export function labelWord(label: string, otherwise = 'LABEL'): string {
  if (/^[\p{L}\p{N}][\p{L}\p{M}\p{N}._-]*$/u.test(label)) return label;
  return /^[\p{L}\p{N}][\p{L}\p{M}\p{N}._ ,:'()/&#-]*$/u.test(label) ? `"${label}"` : otherwise;
}

/** Suggests a command of a program other than `seedling-ctl`. */
export function programStep(command: string, ...args: readonly string[]): Wording {
  const line = [command, ...args].join(' ');
  return quoted(line, { run: line, command, args, on: 'here' });
}

function quoted(line: string, { run, command, args, on }: Action): Wording {
  const text = `\`${line}\``;
  return { text, actions: [{ run, command, args, on, span: { from: 0, to: text.length } }] };
}

/**
 * The inspector page replaces a quoted command with a button, and `span` says which part of the text is
 * replaced. This function widens each command's `span` to the whole text, so that the button replaces the
 * surrounding words too.
 */
export function asOneStep({ text, actions }: Wording): Wording {
  return { text, actions: actions.map((action) => ({ ...action, span: { from: 0, to: text.length } })) };
}

/** Puts a verb before a command, as in "run `apps retry shop`". */
export function run(command: Wording, verb = 'run'): Wording {
  return asOneStep(say`${verb} ${command}`);
}

/**
 * Keeps a command as an action for programs, but removes its text. Use it where the sentence describes the
 * command without quoting it.
 */
export function unquoted({ actions }: Wording): Wording {
  return { text: '', actions: actions.map(({ span: _span, ...action }) => action) };
}

export type Machine = Pick<Action, 'on' | 'fingerprint'> & { readonly label?: string | undefined };

/** Marks the commands of a wording to be run on `machine`, and leaves the text as it is. */
export function atMachine({ label: _label, ...machine }: Machine, { text, actions }: Wording): Wording {
  return { text, actions: actions.map((action) => ({ ...action, ...machine })) };
}

/**
 * Marks the commands of a wording to be run on `machine`, like `atMachine`. It also appends the words "on it"
 * to the text, unless `machine` is the node that answered the request.
 */
export function onIt(machine: Machine, wording: Wording): Wording {
  return machine.on === 'here' ? wording : say`${atMachine(machine, wording)} on it`;
}

/** Advises running a command on a machine, as in "run `seedling-ctl apps show shop` on it". */
export function runOn(machine: Machine, command: string, ...args: readonly string[]): Wording {
  return onIt(machine, run(ctlStep(command, ...args)));
}

/** The fields of an answer that tell the operator what to do next. */
export interface NextSteps {
  /** Advice for the operator; null if no action is needed. */
  readonly next: string | null;
  /** The commands that `next` mentions, as data. Absent if `next` is null. */
  readonly actions?: readonly Action[];
}

export function nextSteps(wording: Wording | null): NextSteps {
  return wording === null ? { next: null } : { next: wording.text, actions: wording.actions };
}

/**
 * Builds two fields of an answer: `notes` has the text of every note, and `advice` has the notes that suggest
 * commands. Each field is left out when it is empty.
 */
export function noteFields(given: readonly (Wording | string)[]) {
  const all = given.map((note) => say`${note}`);
  const advice = all.filter(({ actions }) => actions.length > 0);
  return {
    ...(all.length > 0 && { notes: all.map(({ text }) => text) }),
    ...(advice.length > 0 && { advice }),
  };
}

/**
 * The arguments that follow the param's name in a suggested command that sets a secret. They read the value
 * from a file, because a value on the command line would stay in the shell's history.
 */
export const secretArguments = ['--kind', 'password', '--file', 'FILE'] as const;
