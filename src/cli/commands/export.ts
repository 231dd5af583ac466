/** `grove export`: the settings of a version, as the file that `grove apply` reads. */
import { type Command, Option } from 'commander';
import { exportSettings } from '../../settings/index.ts';
import { readVersion } from '../apply/read-version.ts';
import { type CommandContext, ifKnown } from '../context.ts';
import { example, type Run } from '../help.ts';
import { type VersionName, versionName } from '../version-name.ts';

export function addExportCommand(grove: Command, run: Run): void {
  grove
    .command('export')
    .description('print the groups and values, without secrets, as a file that `apply` reads')
    .addOption(
      new Option(
        '--seq <n>',
        'as they were at this version; a set-aside one also by its hash (default: now)',
      ).argParser(versionName),
    )
    .addHelpText('after', example('seedling-ctl export > settings.yaml'))
    .action(run(exportFile));
}

// i[impl ctl.export]
async function exportFile(
  { request, output, io }: CommandContext,
  { seq }: { readonly seq?: VersionName },
): Promise<void> {
  const payload = await readVersion(request, seq);
  const exported = payload.groups === undefined ? null : await ifKnown(request('/grove/export'));
  const { text, json } = exportSettings(payload, exported?.filled_by_tokens);
  output.result(json);
  if (!output.json) io.stdout.write(text);
}
