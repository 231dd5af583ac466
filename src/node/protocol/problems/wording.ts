/**
 * A sentence for people, together with the commands in it as data for programs.
 *
 * Advice is read by an operator in a terminal, by the page, which offers buttons, and by scripts. No program
 * may search the sentence for its commands, because a better wording would then break that program. So a
 * sentence is put together with `say` from text and steps. A step is a command that the operator can run, and
 * it is both printed in the sentence and added to `actions`.
 *
 * The sentence spells a step as a person types it: `revoke clinic-7`. The action uses the long spelling,
 * which every release understands, and a fingerprint, which stays valid when the member is renamed:
 * `grove revoke 3fa2b1c09d7e`.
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
   * Where to run it. `here`: on the node that answered. `member` without a fingerprint: on any other member.
   */
  readonly on: 'here' | 'leader' | 'member';
  readonly fingerprint?: string;
  /**
   * The position of this step in the sentence, in UTF-16 units, for a client that shows a button there.
   * Absent if the sentence does not quote the step.
   */
  readonly span?: { readonly from: number; readonly to: number };
};

export interface Wording {
  readonly text: string;
  readonly actions: readonly Action[];
}

type Part = Wording | string | number;

/** A template tag that joins text, numbers, steps and other wordings into one wording. */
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

/** A command of `seedling-ctl`, printed without the program's name. */
export function step(command: string, ...args: readonly Argument[]): Wording {
  return quoted(typedLine(command, args), ctlAction(command, args));
}

/** A command of `seedling-ctl`, printed with the program's name. */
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
 * A command as the manual spells it: `set` for `grove param set`, `seedling-ctl join …` for
 * `seedling-ctl grove join …`.
 */
export function shortSpelling(command: string): string {
  return command.replace(/^(seedling-ctl )?grove (?:param )?/, '$1');
}

/**
 * Writes an argument as a person would type it. Advice gets pasted into a shell, so a member whose label has
 * shell syntax or looks like an option is named by its fingerprint.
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
 * Writes a label as one word for a shell. Returns `otherwise` for a label that quotes would not make safe.
 */
export function labelWord(label: string, otherwise = 'LABEL'): string {
  if (/^[\p{L}\p{N}][\p{L}\p{M}\p{N}._-]*$/u.test(label)) return label;
  return /^[\p{L}\p{N}][\p{L}\p{M}\p{N}._ ,:'()/&#-]*$/u.test(label) ? `"${label}"` : otherwise;
}

/** A command of another program. */
export function programStep(command: string, ...args: readonly string[]): Wording {
  const line = [command, ...args].join(' ');
  return quoted(line, { run: line, command, args, on: 'here' });
}

function quoted(line: string, { run, command, args, on }: Action): Wording {
  const text = `\`${line}\``;
  return { text, actions: [{ run, command, args, on, span: { from: 0, to: text.length } }] };
}

/**
 * Widens the `span` of the wording's commands to its whole text, so that the page's button replaces all of
 * the words, and not only the quoted command.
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

/** Marks the steps of a wording to be run on `machine`, and leaves the text as it is. */
export function atMachine({ label: _label, ...machine }: Machine, { text, actions }: Wording): Wording {
  return { text, actions: actions.map((action) => ({ ...action, ...machine })) };
}

/**
 * Marks the commands of a wording to be run on `machine`, like `atMachine`. It also appends "on it", unless
 * that machine is the node that answered.
 */
export function onIt(machine: Machine, wording: Wording): Wording {
  return machine.on === 'here' ? wording : say`${atMachine(machine, wording)} on it`;
}

/** Advises running a command on a machine, as in "run `seedling-ctl apps show shop` on it". */
export function runOn(machine: Machine, command: string, ...args: readonly string[]): Wording {
  return onIt(machine, run(ctlStep(command, ...args)));
}

/** The fields of an answer that say what to do. */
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
 * The arguments that follow the name when advice sets a secret. They read the value from a file, because a
 * value on the command line would stay in the shell's history.
 */
export const secretArguments = ['--kind', 'password', '--file', 'FILE'] as const;
