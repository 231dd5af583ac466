/** `SEEDLING_HOST` and `SEEDLING_FINGERPRINT`, which stand in for `--host` and `--fingerprint`. */
import type { Environment } from '../support/text/index.ts';
import type { GlobalOptions } from './context.ts';

// i[impl hosts.variables]
/** A flag wins over a variable. The fingerprint of `SEEDLING_HOST` is not demanded of another host. */
export function withHostVariables(options: GlobalOptions, env: Environment): GlobalOptions {
  const [usualHost, usualFingerprint] = ['SEEDLING_HOST', 'SEEDLING_FINGERPRINT'].map(
    (name) => env[name]?.trim() || undefined,
  );
  const host = options.host ?? usualHost;
  if (host === undefined || options.dataDir !== undefined) return options;
  const fingerprint = options.fingerprint ?? (host === (usualHost ?? host) ? usualFingerprint : undefined);
  return { ...options, host, ...(fingerprint === undefined ? {} : { fingerprint }) };
}
