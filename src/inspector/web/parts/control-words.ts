/**
 * The node advises commands and options of the command line. The names of the page's views, and in a dialog
 * of its controls, take their place.
 */
import { createContext } from 'preact';

export const InDialog = createContext(false);

const controls: { readonly [option: string]: string } = {
  '--accept-rollback': '“Accept a grove with a lower version…”',
  '--although-removed': '“Take over although this node was revoked”',
  '--flatten': '“Flatten”',
  '--for': '“Readable by”',
  '--for-all (in a file: for_all, and --accept new-reader)': '“every member” in “Set a param…”',
  '--for-all': '“every member”',
  '--groups': '“Put back the lists of the groups too”',
  '--instead': '“Join another grove instead…”',
  '--kind password': '“Make it a secret”',
  '--kind text': '“Publish as plain text”',
  '--on': '“Who gets it”',
  'add --plain': 'set it as plain text in “Set a param…” first',
  '--recovery-key FILE': 'the recovery key',
  '--replace': '“Revoke…”',
  'add --secret': 'set it as a secret in “Set a param…” first',
  '--try-on': '“Try first on…”',
};

/**
 * The view or button that replaces each command. `…` stands for the name of an app or a param, and for what
 * follows it.
 */
const views: { readonly [command: string]: string } = {
  'apps fleet': '“Apps”',
  'apps fleet …': '“Apps”',
  'apps list': '“This node”',
  'apps param set': '“Set…” in “This node”',
  'group add': '“Groups…” in “Members”',
  'group list': '“Members”',
  history: '“History”',
  init: 'the buttons in “Overview”',
  mappings: '“This node”',
  members: '“Members”',
  params: '“Params”',
  'params --on MEMBER': '“Values of a member or group” in “Params”',
  'recovery-key create FILE': '“Save the recovery key…” in “Overview”',
  rename: '“Rename…” in “Members”',
  revoke: '“Revoke…” in “Members”',
  rollout: '“Members”',
  'set --kind password': '“Make it a secret” in “Set a param…”',
  'set … --file FILE --on MEMBER': '“Make it a secret” and “Who gets it” in “Set a param…”',
  'set … --kind multiline': '“Kind” in “Set a param…”',
  'set … --kind password': '“Make it a secret” in “Set a param…”',
  'set … --kind weak-password': '“Kind” in “Set a param…”',
  'standby list': '“This node”',
  status: '“Overview”',
  'token list': '“Members”',
  trial: '“Params”',
  'trial abort': '“Abort…” in “Params”',
  'trial resume': '“Resume…” in “Params”',
  unmap: '“Stop…” in “This node”',
  unset: '“Unset…” in “Params”',
  'unset …': '“Unset…” in “Params”',
};

/**
 * A value in quotes is matched too, so that it stays. So does a command for another machine, which “on” or
 * “there” follows.
 */
const listing =
  /“[^”]*”|(?<!\S)(run )?`(?:seedling-ctl )?([^`]+)`(?! on | there)(?: and `members`| or `join`)?/g;

function viewOf(command: string): string | undefined {
  const fits = (known: string) => new RegExp(`^${known.replace('…', '.+')}(?: --all)?$`).test(command);
  return Object.entries(views).find(([known]) => fits(known))?.[1];
}

export function withViews(text: string): string {
  // The dialog that promotes a trial has a button for this guard.
  return text.replace(' with `--accept not-passed`', '').replace(listing, (found, run, command) => {
    const view = command && viewOf(command);
    return view ? `${run ? 'use ' : ''}${view}` : found;
  });
}

/** Whole commands and quoted values are matched too, so that the options in them stay. */
const advised =
  /“[^”]*”|"[^"]*"|`[a-z][^`]*`|(?:add|use) (--plain|--secret) [\w-]+(?: once)?|(?<!\S)`?(--for-all \(.*?\)|--(?:kind|recovery-key) \w+|--[a-z-]+)`?/g;

export function withControls(text: string): string {
  const unlifted = text.replace(/With `--accept [a-z-]+`,/g, 'If you go on,');
  return unlifted.replace(advised, (found, ofFile, option) => controls[option ?? `add ${ofFile}`] ?? found);
}
