/** The settings of the inspector and of the server for metrics: on the command line, in the environment and in the config file. */
import { type Command, Option } from 'commander';
import * as z from 'zod';
import { parseAddress } from '../../protocol/index.ts';
import { type InspectorSettings, inspectDefault, metricsDefault } from '../node-inspector.ts';

/** Names a browser may use for one node. */
const hostsMax = 16;

const inspectRule = `must be true, false, or IP:PORT such as ${inspectDefault}`;
const addressSchema = z.string(inspectRule).refine((text) => parseAddress(text, 0) !== null, inspectRule);
const metricsRule = `must be true, false, or IP:PORT such as ${metricsDefault}`;
const metricsSchema = z.string(metricsRule).refine((text) => parseAddress(text, 0) !== null, metricsRule);
const hostSchema = z
  .string()
  .regex(/^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/i, 'must be a host name, without a scheme or a port');

/** Their names in the config file. */
export const inspectorSchemas = {
  inspect: z.union([z.boolean(), addressSchema], inspectRule).optional(),
  inspect_read_only: z.boolean().optional(),
  inspect_hosts: z.array(hostSchema).max(hostsMax).optional(),
  inspect_tls_cert: z.string().min(1).optional(),
  inspect_tls_key: z.string().min(1).optional(),
  metrics: z.union([z.boolean(), metricsSchema], metricsRule).optional(),
};

type Settings = {
  readonly [Name in keyof typeof inspectorSchemas]?: z.infer<(typeof inspectorSchemas)[Name]>;
};

// w[impl page.configuration]
/** The settings of the servers that are switched on. `home` reads `~` in a path. A mistake is returned as words for the operator. */
export function inspectorOf(
  settings: Settings,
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

export function addInspectorOptions(command: Command): void {
  const collect = (value: string, earlier: string[] | undefined) => [...(earlier ?? []), value];
  command
    .addOption(
      new Option(
        '--inspect [addr:port]',
        `serve the page that shows and steers the node [SEEDLING_INSPECT] (default ${inspectDefault})`,
      ),
    )
    .addOption(
      new Option('--inspect-read-only', 'the page shows and changes nothing [SEEDLING_INSPECT_READ_ONLY]'),
    )
    .addOption(
      new Option(
        '--inspect-host <name>',
        'a name browsers use for the page, may be repeated [SEEDLING_INSPECT_HOSTS]',
      ).argParser(collect),
    )
    .addOption(
      new Option('--inspect-tls-cert <file>', 'certificate of the page, PEM [SEEDLING_INSPECT_TLS_CERT]'),
    )
    .addOption(new Option('--inspect-tls-key <file>', 'its key, PEM [SEEDLING_INSPECT_TLS_KEY]'))
    .addOption(
      new Option(
        '--metrics [addr:port]',
        `serve /metrics, /healthz and /readyz without the page [SEEDLING_METRICS] (default ${metricsDefault})`,
      ),
    );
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

export function inspectorFromLine(options: InspectorOptionsGiven): object {
  return {
    inspect: options.inspect,
    inspect_read_only: options.inspectReadOnly,
    inspect_hosts: options.inspectHost,
    inspect_tls_cert: options.inspectTlsCert,
    inspect_tls_key: options.inspectTlsKey,
    metrics: options.metrics,
  };
}

export function inspectorFromEnvironment(
  read: (name: string) => string | undefined,
  list: (name: string) => readonly string[] | undefined,
): object {
  return {
    inspect: truth(read('SEEDLING_INSPECT')),
    inspect_read_only: truth(read('SEEDLING_INSPECT_READ_ONLY')),
    inspect_hosts: list('SEEDLING_INSPECT_HOSTS'),
    inspect_tls_cert: read('SEEDLING_INSPECT_TLS_CERT'),
    inspect_tls_key: read('SEEDLING_INSPECT_TLS_KEY'),
    metrics: truth(read('SEEDLING_METRICS')),
  };
}

/** Returns other texts unchanged, and the schema then refuses them. */
export function truth(text: string | undefined): string | boolean | undefined {
  const word = text?.trim().toLowerCase();
  return word === 'true' ? true : word === 'false' ? false : text;
}
