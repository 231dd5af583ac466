/**
 * The node's advice, with a button or a link in place of each command that this page can carry out. The node words its advice
 * for the terminal. Commands for another machine, and those that the page does not have, stay as they are.
 */
import type { JSX } from 'preact';
import type { Json, MemberName } from '../../contract.ts';
import { addressOf, type View } from '../app/route.ts';
import { can, isHandedOver, standing } from '../data/node.ts';
import { sentence, splitCommands } from '../parts/sentence.tsx';
import { type OpenDialog, openDialog } from './dialog-state.ts';

type Action =
  | { readonly text: string; readonly href: string }
  | { readonly text: string; readonly method: string; readonly dialog: OpenDialog };

/** The member that the advice is about. */
type About = MemberName | undefined;

function link(text: string, view: View, find: string | null = null): Action {
  return { text, href: addressOf(view, { options: { find } }) };
}

function open(text: string, method: string, dialog: OpenDialog): Action {
  return { text: `${text}…`, method, dialog };
}

/** One request, after a question. */
function confirm(
  text: string,
  method: string,
  params: { readonly [name: string]: Json },
  effect: string,
): Action {
  return open(text, method, { kind: 'confirm', title: text, method, params, effect });
}

/** A step of the trial that is shown, and of no later one. */
function step(text: string, name: string, effect: string): Action {
  const id = standing.value?.trial?.id;
  return confirm(`${text} the trial`, `/grove/trial/${name}`, id === undefined ? {} : { id }, effect);
}

/** The node names a member by the beginning of its fingerprint. */
function ofMember(
  name: string,
  about: About,
  kind: 'revoke' | 'invitation',
  text: string,
  method: string,
): Action {
  const member = about?.fingerprint.startsWith(name) ? about : undefined;
  return member === undefined
    ? link('Show the member', 'members', name)
    : open(text, method, { kind, member });
}

/** The first pattern that matches counts. Its group is the name that the function is given. */
const actions: readonly (readonly [RegExp, (name: string, about: About) => Action])[] = [
  [/^grove standby add/, () => open('Choose a standby', '/grove/standby/add', { kind: 'choose-standby' })],
  [/^grove standby none/, () => open('Have no standby', '/grove/standby/none', { kind: 'no-standby' })],
  [/^grove standby remove$/, () => link('remove', 'node')],
  [/^grove standby list/, () => link('the standbys', 'node')],
  [
    /^grove recovery-key create/,
    () => open('Create a recovery key', '/grove/recovery-key/create', { kind: 'recovery-key' }),
  ],
  [
    /^grove take-over$/,
    () =>
      isHandedOver()
        ? open('Take back the hand-over', '/grove/take-over', { kind: 'take-back' })
        : open('Take over', '/grove/take-over', { kind: 'take-over' }),
  ],
  [/^grove take-over/, () => open('Take over', '/grove/take-over', { kind: 'take-over' })],
  [
    /^grove join --instead/,
    () => open('Join another grove instead', '/grove/join', { kind: 'join-instead' }),
  ],
  [/^grove leave/, () => open('Leave the grove', '/grove/leave', { kind: 'leave' })],
  [/^grove accept-jump/, () => open('Take that version', '/grove/accept-jump', { kind: 'accept-jump' })],
  [
    /^grove invite ([0-9a-f]+)$/,
    (name, about) => ofMember(name, about, 'invitation', 'Show its invite', '/grove/invite'),
  ],
  [
    /^grove (?:invite$|token create)/,
    () => open('Add machines', '/grove/token/create', { kind: 'add-machines' }),
  ],
  [
    /^grove revoke ([0-9a-f]+) --destroyed/,
    (fingerprint) =>
      confirm(
        'Note that it is destroyed',
        '/grove/revoke',
        { fingerprint, destroyed: true },
        'This node stops warning of its key. The key itself stays valid.',
      ),
  ],
  [/^grove revoke ([0-9a-f]+)$/, (name, about) => ofMember(name, about, 'revoke', 'Revoke', '/grove/revoke')],
  [/^grove revoke/, () => link('revoke', 'members')],
  [
    /^grove revert (\d+)$/,
    (seq) => open(`Revert to version ${seq}`, '/grove/revert', { kind: 'undo', seq: Number(seq) }),
  ],
  [
    /^grove dismiss ([0-9a-f]+)/,
    (hash) =>
      confirm(
        'Dismiss',
        '/grove/undone/dismiss',
        { hash },
        'Everything stays as it is now, and the problem ends.',
      ),
  ],
  [/^(?:grove )?(?:history|revert|undone)/, () => link('the history', 'history')],
  [/^(?:grove )?(?:members|peers|rollout|group|token)/, () => link('the members', 'members')],
  [
    /^grove trial promote/,
    () => step('Promote', 'promote', 'Every member gets the tried values, in a new version.'),
  ],
  [
    /^grove trial abort/,
    () => step('Abort', 'abort', 'The members of the trial get their earlier values back, in a new version.'),
  ],
  [/^grove trial resume/, () => step('Resume', 'resume', 'The trial goes on with a new bake time.')],
  [/^(?:grove )?trial/, () => link('Open the trial', 'params')],
  [
    /^(?:grove param )?set(?: ([a-z0-9][\w.-]*))?/,
    (name) => link(name ? `Set ${name}` : 'the params', 'params', name || null),
  ],
  [/^(?:grove )?params/, () => link('the params', 'params')],
  [
    /^apps retry (\S+)$/,
    (app) => confirm(`Retry ${app}`, '/apps/retry', { app }, 'The app is given its newest values again.'),
  ],
  [
    /^apps resume (\S+)$/,
    (app) => confirm(`Resume ${app}`, '/apps/resume', { app }, 'The app takes changes again.'),
  ],
  [
    /^apps run (\S+)$/,
    (app) => confirm(`Run ${app}`, '/apps/run', { app }, 'Its files are written again and its commands run.'),
  ],
  [
    /^apps install (\S+)$/,
    (app) => confirm(`Install ${app}`, '/apps/install/invoke', { app }, 'Its install command runs.'),
  ],
  [/^grove unmap (\S+)/, (app) => link(`Stop following in ${app}`, 'node', app)],
  [/^apps show (\S+)$/, (app) => link(`the app ${app}`, 'node', app)],
  [/^(?:apps (?:list|apply)|grove mappings)/, () => link('the apps', 'node')],
  [/^events/, () => link('the events', 'node')],
  [/^(?:grove )?status/, () => link('this node', 'node')],
];

function actionFor(command: string, about: About): Action | null {
  const words = command.replace(/^seedling-ctl /, '');
  for (const [pattern, make] of actions) {
    const match = pattern.exec(words);
    if (match === null) continue;
    const action = make(match[1] ?? '', about);
    return 'href' in action || can(action.method) ? action : null;
  }
  return null;
}

/** "`apps show shop` on it", "`grove status` on a member". */
const elsewhere = / on (?:it|a member|them|that one|the leader)\b| there\b/;

/** Whether the advice is to run a command on another machine. */
export function isForElsewhere(text: string): boolean {
  return splitCommands(text).some(
    (part, index) => index % 2 === 0 && index > 0 && part.search(elsewhere) === 0,
  );
}

// w[impl view.advice]
export function Advice({ text, member }: { readonly text: string; readonly member?: About }) {
  const parts = [...splitCommands(sentence(withoutTerminal(text)))];
  const shown: (string | JSX.Element)[] = [...parts];
  let isElsewhere = false;
  for (let index = 1; index < parts.length; index += 2) {
    const [before = '', command = '', after = ''] = parts.slice(index - 1);
    // Commands that follow one for another machine are for that machine too.
    isElsewhere ||= after.search(elsewhere) === 0;
    const action = isElsewhere ? null : actionFor(command, member);
    shown[index] = action === null ? <code>{command}</code> : <Act action={action} />;
    const isThing = action !== null && /^th(?:e|is) /.test(action.text);
    if (action !== null)
      shown[index - 1] = before.replace(/\b([Rr])un $/, (_, first) =>
        isThing ? (first === 'R' ? 'See ' : 'see ') : '',
      );
    if (action !== null && after === '.' && 'dialog' in action) shown[index + 1] = '';
  }
  return <>{shown}</>;
}

/** A dialog shows the invite in place of printing it, and has its own button in place of `--force`. */
function withoutTerminal(text: string): string {
  return text
    .replace(/^run on it what (`.*`) prints$/, '$1')
    .replace(/,? or use --force|; `--force` publishes at once/, '');
}

function Act({ action }: { readonly action: Action }) {
  if ('href' in action) return <a href={action.href}>{action.text}</a>;
  return (
    <button type="button" class="inline" onClick={() => (openDialog.value = action.dialog)}>
      {action.text}
    </button>
  );
}
