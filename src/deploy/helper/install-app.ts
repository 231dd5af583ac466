/**
 * What `seedling-ctl` does as root for a system app: it puts the app into the directory that the helper
 * reads, or takes it out.
 */

import { chownSync, existsSync, readdirSync, readFileSync, rmdirSync, rmSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import {
  fileReason,
  hashOf,
  readBytes,
  readTextFile,
  syncDirectory,
  withSafePath,
} from '../../support/files/index.ts';
import type { Environment } from '../../support/text/index.ts';
import { parseDefinitionFile, rewriteTemplateFiles } from '../apps/index.ts';
import { type AppDefinition, definitionFileBytesMax, templateFileBytesMax } from '../apps/rules/index.ts';
import { ownUsers } from './accounts.ts';
import { helperDirectoryDefault } from './helper.ts';
import { InstalledAppsReader, systemAppsDirectory } from './installed-apps.ts';
import { NotedOwners, ownersIn } from './noted-owners.ts';
import { makePublicDirectory, writeWithMode } from './public-files.ts';
import { pathProblem } from './trusted-paths.ts';
import { judgeSystemApp } from './user-changes.ts';

/** A change of the directory that waits for the node's word. */
export interface Installation {
  /** The definition's file. */
  readonly path: string;
  /** Deletes the templates that the app no longer uses. */
  keep(): void;
  /** Brings the earlier definition back. */
  revert(): void;
}

export interface AppToInstall {
  /** With full paths of its templates. */
  readonly text: string;
  readonly definition: AppDefinition;
  /** Others may not read the file that it came from. */
  readonly isPrivate: boolean;
}

/** Why the helper would refuse the app once it is installed; null when it would not. */
export function installProblem(definition: AppDefinition, environment: Environment): string | null {
  const account = judge(definition, environment);
  return typeof account === 'string' ? account : null;
}

/**
 * Templates get names from their contents, so that the definition's file switches to all of them in one step.
 * Returns the installed text too. Throws an `Error` that says what to do.
 */
export function installApp(
  source: AppToInstall,
  environment: Environment,
): Installation & { readonly text: string } {
  const { definition, isPrivate } = source;
  const directory = systemAppsDirectory(environment);
  const account = judge(definition, environment);
  if (typeof account === 'string') throw new Error(account);
  makePublicDirectory(directory);
  const unsafe = pathProblem(join(templatesOf(directory, definition.name), 'file'), ownUsers());
  if (unsafe !== null) throw new Error(unsafe);
  const path = installedPath(directory, definition.name) ?? freePath(directory, definition.name);
  const installation = pending(directory, definition.name, path);
  try {
    const text = rewriteTemplateFiles(source.text, (template) =>
      copyTemplate(template, templatesOf(directory, definition.name), account.gid),
    );
    writeWithMode(path, Buffer.from(text), isPrivate ? 0o600 : 0o644);
    return { ...installation, text };
  } catch (error) {
    installation.revert();
    throw error;
  }
}

/** Null when the directory has no such system app. */
export function uninstallApp(app: string, environment: Environment): Installation | null {
  const directory = systemAppsDirectory(environment);
  const path = installedPath(directory, app);
  if (path === null) return null;
  const installation = pending(directory, app, path);
  rmSync(path);
  syncDirectory(directory);
  return installation;
}

/**
 * Templates are copied, so it does not matter who can write the originals. The helper has systemd's `PATH`.
 */
function judge(definition: AppDefinition, environment: Environment) {
  const render = definition.render.map((file) => ({ ...file, template_file: null }));
  const { apps } = new InstalledAppsReader(systemAppsDirectory(environment)).read();
  const noted = [
    ...new NotedOwners(helperDirectoryDefault).of(definition.name),
    ...apps.flatMap((app) => (app.definition.name === definition.name ? ownersIn(app.definition) : [])),
  ];
  const withoutPath = { ...environment, PATH: undefined };
  return judgeSystemApp({ ...definition, render }, withoutPath, { is: 'other', noted });
}

function pending(directory: string, app: string, path: string): Installation {
  const before = existsSync(path) ? { bytes: readFileSync(path), mode: statSync(path).mode & 0o777 } : null;
  const keep = () => deleteUnusedTemplates(directory, app);
  const revert = () => {
    if (before === null) rmSync(path, { force: true });
    else writeWithMode(path, before.bytes, before.mode);
    keep();
  };
  return { path, keep, revert };
}

function installedPath(directory: string, app: string): string | null {
  const { apps } = new InstalledAppsReader(directory).read();
  return apps.find(({ definition }) => definition.name === app)?.path ?? null;
}

function freePath(directory: string, app: string): string {
  const path = join(directory, `${app}.yaml`);
  const there = existsSync(path) ? parseDefinitionFile(readTextFile(path, definitionFileBytesMax)) : null;
  if (there?.ok !== true || there.definition.name === app) return path;
  throw new Error(`${path} describes the app ${there.definition.name}: give that file another name first`);
}

function templatesOf(directory: string, app: string): string {
  return join(directory, `${app}.templates`);
}

/** The app's user reads a private template through its group. */
function copyTemplate(source: string, directory: string, gid: number): string {
  let bytes: Buffer;
  try {
    bytes = withSafePath(source, (safe) => readBytes(safe, templateFileBytesMax));
  } catch (cause) {
    throw new Error(`the template ${source} cannot be read: ${fileReason(cause)}`, { cause });
  }
  const mark = hashOf(bytes).slice(0, 12);
  const path = join(directory, `${mark}-${basename(source).replace(/^[0-9a-f]{12}-/, '')}`);
  if (existsSync(path) && readFileSync(path).equals(bytes)) return path;
  makePublicDirectory(directory);
  const isPrivate = (statSync(source).mode & 0o004) === 0;
  writeWithMode(path, bytes, isPrivate ? 0o640 : 0o644);
  if (isPrivate) chownSync(path, -1, gid);
  return path;
}

function deleteUnusedTemplates(directory: string, app: string): void {
  const templates = templatesOf(directory, app);
  const { apps, problems } = new InstalledAppsReader(directory).read();
  // A definition with a mistake may name any of them.
  if (!existsSync(templates) || problems.length > 0) return;
  const used = apps.flatMap(({ definition }) => definition.render.map(({ template_file }) => template_file));
  const copies = readdirSync(templates).filter((name) => /^[0-9a-f]{12}-/.test(name));
  for (const name of copies) if (!used.includes(join(templates, name))) rmSync(join(templates, name));
  if (readdirSync(templates).length === 0) rmdirSync(templates);
}
