/**
 * `apps upload`: sends the sources of signed definitions to the leader, for a later publish from a machine
 * that lacks them.
 */
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { expandHome } from '../../support/files/index.ts';
import type { CommandContext } from '../context.ts';
import { refusal, usageError } from '../exit.ts';
import { askAboutSource, sendSource, sourceTitle } from '../files/send-sources.ts';
import type { CtlCommand, Run } from '../help.ts';
import { type ReadDefinitions, readSignedFile, signedSuffix, sourcesIn } from '../signed-files.ts';

export function addUploadCommand(apps: CtlCommand, run: Run): void {
  apps
    .command('upload')
    .description('send the files of signed apps to the leader, and publish nothing')
    .argument('<files...>', 'signed definitions, or directories of them')
    .examples('apps/kiosk.yaml')
    .action(run(uploadApps));
}

async function uploadApps(context: CommandContext, paths: readonly string[]): Promise<void> {
  const { io, output } = context;
  const read: ReadDefinitions = new Map();
  for (const file of paths.flatMap((path) => signedFilesAt(expandHome(path, io.env))))
    await readSignedFile(context, null, file, read);
  const sources = [];
  const lacking: string[] = [];
  for (const source of sourcesIn(read)) {
    const { app, path, pin, here } = source;
    const { is_whole } = await askAboutSource(context, source);
    const sent_bytes = here === null ? 0 : await sendSource(context, source, here);
    if (here === null && !is_whole) lacking.push(sourceTitle(source));
    else if (sent_bytes === 0) output.line(`the leader has ${sourceTitle(source)} already`);
    sources.push({ app, path, sha256: pin.sha256, sent_bytes });
  }
  if (lacking.length > 0)
    throw refusal(
      `neither this machine nor the leader has ${lacking.join(', ')}: run this where the files are`,
    );
  if (sources.length === 0) output.line('nothing to upload: no definition has a source');
  output.result({ sources });
}

function signedFilesAt(path: string): readonly string[] {
  if (statSync(path, { throwIfNoEntry: false })?.isDirectory() !== true) return [path];
  const names = readdirSync(path).filter((name) => name.endsWith(signedSuffix));
  if (names.length === 0)
    throw usageError(`${path} has no signed definition: run \`seedling-ctl apps sign\` first`);
  return names.sort().map((name) => join(path, name));
}
