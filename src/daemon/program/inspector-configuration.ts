/** The settings of the page and of the server for metrics, which are judged together. */
import type { Command } from 'commander';
import { type InspectorSettings, inspectDefault, metricsDefault } from '../node-inspector.ts';
import { type GivenSettings, settingRows, settingsTable } from '../settings-table.ts';
import { fromOptions, fromText, gather, optionOf } from './setting-sources.ts';

export { truth } from './setting-sources.ts';

// w[impl page.configuration]
/** The settings of the servers that are switched on. `home` reads `~` in a path. A mistake is returned as words for the operator. */
export function inspectorOf(
  settings: GivenSettings,
  home: (path: string) => string,
): { readonly inspector?: InspectorSettings; readonly metrics?: string } | string {
  const { inspect = false, metrics = false, inspect_tls_cert: certificate, inspect_tls_key: key } = settings;
  const monitoring = metrics === false ? {} : { metrics: metrics === true ? metricsDefault : metrics };
  if (inspect === false) return monitoring;
  if ((certificate === undefined) !== (key === undefined)) {
    return 'inspect_tls_cert and inspect_tls_key go together: give both or neither';
  }
  return {
    ...monitoring,
    inspector: {
      address: inspect === true ? inspectDefault : inspect,
      readOnly: settings.inspect_read_only ?? false,
      hosts: settings.inspect_hosts ?? [],
      tls:
        certificate === undefined || key === undefined
          ? null
          : { certificate: home(certificate), key: home(key) },
    },
  };
}

/** @deprecated `readConfiguration` reads all settings. */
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

/** @deprecated `readConfiguration` reads all settings. */
export function inspectorFromLine(options: InspectorOptionsGiven): object {
  return gather(rows, (row) => fromOptions(row, options));
}

/** @deprecated `readConfiguration` reads all settings. */
export function inspectorFromEnvironment(
  read: (name: string) => string | undefined,
  list: (name: string) => readonly string[] | undefined,
): object {
  return gather(rows, (row) =>
    row.form === 'list' ? list(row.variable) : fromText(row, read(row.variable)),
  );
}
