/** Released exports of `src/daemon/program/inspector-configuration.ts`, which Grove no longer uses. */

import type { Command } from 'commander';
import { fromOptions, fromText, gather, optionOf } from '../../daemon/program/setting-sources.ts';
import { settingRows, settingsTable } from '../../daemon/settings-table.ts';

/** @deprecated `readConfiguration` reads all options. */
export const inspectorSchemas = {
  inspect: settingsTable.inspect.schema.optional(),
  inspect_read_only: settingsTable.inspect_read_only.schema.optional(),
  inspect_hosts: settingsTable.inspect_hosts.schema.optional(),
  inspect_tls_cert: settingsTable.inspect_tls_cert.schema.optional(),
  inspect_tls_key: settingsTable.inspect_tls_key.schema.optional(),
  metrics: settingsTable.metrics.schema.optional(),
};

const rows = settingRows.filter(({ name }) => name in inspectorSchemas);

/** @deprecated `daemonCommand` has all options. */
export function addInspectorOptions(command: Command): void {
  for (const row of rows) command.addOption(optionOf(row));
}

/** As commander names them. */
export interface InspectorOptionsGiven {
  inspect?: string | boolean;
  inspectReadOnly?: boolean;
  inspectHost?: string[];
  inspectTlsCert?: string;
  inspectTlsKey?: string;
  metrics?: string | boolean;
}

/** @deprecated `readConfiguration` reads all options. */
export function inspectorFromLine(options: InspectorOptionsGiven): object {
  return gather(rows, (row) => fromOptions(row, options));
}

/** @deprecated `readConfiguration` reads all options. */
export function inspectorFromEnvironment(
  read: (name: string) => string | undefined,
  list: (name: string) => readonly string[] | undefined,
): object {
  return gather(rows, (row) =>
    row.form === 'list' ? list(row.variable) : fromText(row, read(row.variable)),
  );
}
