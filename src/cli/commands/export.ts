/** `grove export`: the params and groups of a version, as the file that `grove apply` reads. */
import { exportSettings } from '../../settings/index.ts';
import type { CommandContext } from '../context.ts';
import type { CtlCommand, Run } from '../help.ts';
import { terminalText } from '../output.ts';
import { readVersion, type VersionName, versionName } from '../version-name.ts';

export function addExportCommand(grove: CtlCommand, run: Run): void {
  grove
    .command('export')
    .description('print the groups and values, without secrets, as a params file for `apply`')
    .option(
      '--seq <version>',
      'the values at this version, or at the hash of a set-aside one (default: now)',
      versionName,
    )
    .examples('> settings.yaml')
    .action(run(exportFile));
}

async function exportFile(
  { request, output, io }: CommandContext,
  { seq }: { readonly seq?: VersionName },
): Promise<void> {
  const payload = await readVersion(request, seq);
  const exported = payload.groups === undefined ? null : await request('/grove/export');
  const { text, json } = exportSettings(payload, exported?.filled_by_tokens);
  output.result(json);
  if (!output.json) io.stdout.write(io.stdout.isTTY === true ? terminalText(text) : text);
}
