/**
 * The node's advice, with a button or a link in place of each command that this page can carry out. They are
 * chosen by the `actions` of the answer. Commands for another machine, and those that the page does not have,
 * stay as they are.
 */

import type { JSX } from 'preact';
import type { Action, Wording } from '../../../node/protocol/index.ts';
import type { Json, MemberName, MethodName } from '../../contract.ts';
import { addressOf, type ViewName } from '../app/route.ts';
import { can, canUndo, isHandedOver, membersQuery, standing } from '../data/node.ts';
import { Opens } from '../parts/opens.tsx';
import { opened, WithCommands, withEndMark } from '../parts/sentence.tsx';
import { type OpenDialog, revertTarget, revertTitle } from './dialog-state.ts';

type Opening = { readonly text: string; readonly method: MethodName; readonly dialog: OpenDialog };
type Control = Opening | { readonly text: string; readonly href: string };

/** The member that the advice is about. `hasOthers`: it is the first of several with the same failure. */
type About = (MemberName & { readonly hasOthers?: boolean }) | undefined;

function link(text: string, view: ViewName, find: string | null = null): Control {
  return { text, href: addressOf(view, { options: { find } }) };
}

function open(text: string, method: MethodName, dialog: OpenDialog): Opening {
  return { text: `${text}…`, method, dialog };
}

/** One request, after a question. */
function confirm(
  text: string,
  method: MethodName,
  params: { readonly [name: string]: Json },
  effect: string,
): Opening {
  return open(text, method, { kind: 'confirm', title: text, method, params, effect });
}

export function resumeOn(app: string, { fingerprint, label }: MemberName): Opening {
  const effect = 'The hold that was set on site ends, and hand edits of the files are overwritten.';
  return confirm(`Resume ${app} on ${label}`, '/grove/resume', { app, on: fingerprint }, effect);
}

/** A step of the trial that is shown, and of no later one. */
function step(text: string, name: 'promote' | 'abort' | 'resume', effect: string): Control {
  const id = standing.value?.trial?.id;
  return confirm(`${text} the trial`, `/grove/trial/${name}`, id === undefined ? {} : { id }, effect);
}

/** The node names a member by the beginning of its fingerprint. */
function ofMember(
  name: string,
  about: About,
  kind: 'revoke' | 'invitation',
  text: string,
  method: MethodName,
): Control {
  const member = about?.fingerprint.startsWith(name) ? about : undefined;
  return member === undefined
    ? link('Show the member', 'members', name)
    : open(text, method, { kind, member });
}

/** The members are loaded only for advice that is not about this member. */
function memberAt(start: string, about: About): MemberName {
  if (about?.fingerprint.startsWith(start)) return about;
  const listed = start && membersQuery.value.value?.find(({ fingerprint }) => fingerprint.startsWith(start));
  return listed || { fingerprint: start, label: start };
}

function ofApp(verb: string, method: MethodName, effect: string): MakeControl {
  return ([app]) => (app === undefined ? null : confirm(`${verb} ${app}`, method, { app }, effect));
}

type MakeControl = (args: Action['args'], about: About) => Control | null;

/** By the `command` of an action. */
const controls: { readonly [command: string]: MakeControl } = {
  'grove standby add': () => open('Choose a standby', '/grove/standby/add', { kind: 'choose-standby' }),
  'grove standby remove': () => link('remove', 'node'),
  'grove recovery-key create': () =>
    open('Save the recovery key', '/grove/recovery-key/create', { kind: 'recovery-key' }),
  'grove take-over': (args) =>
    args.length === 0 && isHandedOver()
      ? open('Take back the hand-over', '/grove/take-over', { kind: 'take-back' })
      : open('Take over', '/grove/take-over', { kind: 'take-over' }),
  'grove join': (args) =>
    args.includes('--instead')
      ? open('Join another grove instead', '/grove/join', { kind: 'join-instead' })
      : null,
  'grove leave': () => open('Leave the grove', '/grove/leave', { kind: 'leave' }),
  'grove accept-jump': () => open('Take that version', '/grove/accept-jump', { kind: 'accept-jump' }),
  'grove invite': ([name, , flag], about) => {
    if (flag === '--replace')
      return open('Invite the new machine', '/grove/invite', { kind: 'invite', label: about?.label });
    return name === undefined
      ? open('Add machines', '/grove/token/create', { kind: 'add-machines' })
      : ofMember(name, about, 'invitation', 'Show its invite', '/grove/invite');
  },
  'grove revoke': ([fingerprint, flag], about) => {
    if (fingerprint === undefined) return link('revoke', 'members');
    if (flag === '--recovery-key')
      return open('Revoke its key', '/grove/revoke', {
        kind: 'revoke',
        member: memberAt(fingerprint, about),
      });
    if (flag !== '--destroyed') return ofMember(fingerprint, about, 'revoke', 'Revoke', '/grove/revoke');
    const effect = 'This node stops warning of its key. The key itself stays valid.';
    return confirm('Note that it is destroyed', '/grove/revoke', { fingerprint, destroyed: true }, effect);
  },
  'grove revert': (args) =>
    args.includes('NAME')
      ? open('Revert one value', '/grove/revert', { kind: 'revert-one', version: args[0] ?? '' })
      : open(revertTitle(revertTarget(args)), '/grove/revert', { kind: 'revert', ...revertTarget(args) }),
  undo: ([seq]) =>
    canUndo(Number(seq))
      ? open(`Undo version ${seq}`, '/grove/undo', { kind: 'undo', target: { seq: Number(seq) } })
      : null,
  'grove dismiss': ([hash = '']) =>
    confirm(
      'Dismiss',
      '/grove/undone/dismiss',
      { hash },
      'Everything stays as it is now, and the problem ends.',
    ),
  'grove rename': ([fingerprint]) => link('“Rename…” in its row', 'members', fingerprint),
  'grove hand-over': () => link('a hand-over', 'members'),
  'grove apply': () => link('“Apply a file…”', 'params'),
  'grove history': () => link('the history', 'history'),
  'grove members': () => link('the members', 'members'),
  'grove peers': () => link('the members', 'members'),
  'grove rollout': () => link('Show the members', 'members'),
  'grove group add': () => link('add', 'members'),
  'grove group remove': () => link('remove', 'members'),
  'grove token withdraw': () => link('“Withdraw…” in “Members”', 'members'),
  'grove trial': () => link('Open the trial', 'params'),
  'grove trial widen': () => link('widen the trial', 'params'),
  'grove trial promote': () =>
    step('Promote', 'promote', 'Every member gets the tried values, in a new version.'),
  'grove trial abort': () =>
    step('Abort', 'abort', 'The members of the trial get their earlier values back, in a new version.'),
  'grove trial resume': () => step('Resume', 'resume', 'The trial goes on with a new bake time.'),
  'grove param set': ([name]) => {
    if (name === undefined) return link('“Set a param…”', 'params');
    return name === 'NAME' ? link('the params', 'params') : link(`Set ${name}`, 'params', name);
  },
  'grove params': () => link('the params', 'params'),
  'grove unmap': ([app]) => link(`Stop following in ${app}`, 'node', app),
  'grove mappings': () => link('the apps', 'node'),
  'grove status': () => link('this node', 'node'),
  retry: (args, about) => {
    const [app, on] = [args.at(-3), args.at(-1) ?? ''];
    const member = memberAt(on, about);
    // A request names one member or all, and members whose app works ignore it.
    if (member === about && about.hasOthers) return open('Retry', '/grove/retry', { kind: 'retry', app });
    const text = app === undefined || member === about ? 'Retry' : `Retry ${app} on ${member.label}`;
    return open(text, '/grove/retry', { kind: 'retry', app, member });
  },
  restart: ([app = '', , on = ''], about) =>
    open(about?.hasOthers ? `Restart on ${about.label}` : 'Restart', '/grove/restart', {
      kind: 'restart',
      app,
      member: memberAt(on, about),
    }),
  diagnose: ([app = ''], member) =>
    member ? open(`Diagnose on ${member.label}`, '/grove/diagnose', { kind: 'diagnose', app, member }) : null,
  'apps fleet': ([app = null]) => ({
    text: 'the view Apps',
    href: addressOf('apps', { options: { open: app } }),
  }),
  'apps rollback': ([app = '', flag, on]) =>
    flag === '--to'
      ? null
      : open('Roll back', '/grove/rollback', {
          kind: 'rollback',
          app,
          advised: flag === undefined ? undefined : { on },
        }),
  'apps retry': ofApp('Retry', '/apps/retry', 'The app is given its newest values again.'),
  'apps resume': ([app = '', , on], about) =>
    on === undefined
      ? confirm(`Resume ${app}`, '/apps/resume', { app }, 'The app takes changes again.')
      : resumeOn(app, { fingerprint: on, label: about?.label ?? on }),
  'apps run': ofApp('Run', '/apps/run', 'Its files are written again and its commands run.'),
  'apps install': ofApp('Install', '/apps/install/invoke', 'Its install command runs.'),
  'apps show': ([app]) => link(`Show the app ${app}`, 'node', app),
  'apps list': () => link('Show the apps', 'node'),
  'apps apply': () => link('the apps', 'node'),
  events: () => link('the events', 'node'),
};

function controlFor({ command, args, on }: Action, about: About): Control | null {
  const control = on === 'here' ? (controls[command]?.(args, about) ?? null) : null;
  return control !== null && ('href' in control || can(control.method)) ? control : null;
}

/** The actions of a note, from the `advice` of its answer. */
export function actionsOf(note: string, advice: readonly Wording[] = []): readonly Action[] | undefined {
  return advice.find(({ text }) => text === note)?.actions;
}

interface AdviceTextProps {
  readonly text: string;
  readonly actions: readonly Action[] | undefined;
  readonly member?: About;
}

export function AdviceText({ text: given, actions = [], member }: AdviceTextProps) {
  const text = opened(given);
  const inline: JSX.Element[] = [];
  const appended: JSX.Element[] = [];
  let shownUpTo = 0;
  for (const action of actions) {
    const control = controlFor(action, member);
    if (control === null) continue;
    if (action.span === undefined) {
      appended.push(
        <>
          {' '}
          See <Act control={control} />.
        </>,
      );
      continue;
    }
    const { from, to } = action.span;
    inline.push(<WithCommands text={text.slice(shownUpTo, from)} />, <Act control={control} />);
    shownUpTo = to;
  }
  return (
    <>
      {inline}
      {shownUpTo < text.length && <WithCommands text={withEndMark(text.slice(shownUpTo))} />}
      {appended}
    </>
  );
}

function Act({ control }: { readonly control: Control }) {
  if ('href' in control) return <a href={control.href}>{control.text}</a>;
  return (
    <Opens class="inline" dialog={control.dialog}>
      {control.text}
    </Opens>
  );
}
