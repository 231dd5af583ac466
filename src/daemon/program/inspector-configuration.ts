/** The options of the page and of the server for metrics, which are judged together. */
import { type InspectorSettings, inspectDefault, metricsDefault } from '../node-inspector.ts';
import type { GivenSettings } from '../settings-table.ts';

// w[impl page.configuration]
/** The options of the servers that are switched on. `home` reads `~` in a path. A mistake is returned as words for the operator. */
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
