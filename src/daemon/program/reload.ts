/**
 * Reads the configuration of a running node again: applies what can change, and names what only a restart
 * changes.
 */

import { isDeepStrictEqual } from 'node:util';
import { type MethodOutcome, refuse } from '../../node/operator/index.ts';
import type { NodeLog } from '../../node/ports/index.ts';
import type { Json, Refusal, Result } from '../../node/protocol/types.ts';
import type { ResultOf } from '../methods/index.ts';
import type { ReloadableNode } from '../node-options.ts';
import { settingRows, valueIn } from '../settings-table.ts';
import { type Configuration, ConfigurationError } from './configuration.ts';

interface ReloadOptions {
  /** The configuration with which the node started. */
  readonly configuration: Configuration;
  /** Reads every source again. Throws `ConfigurationError`. */
  readonly read: () => Configuration;
  readonly log: NodeLog & { level: string };
}

/** Named as in the config file. */
type Settings = { readonly [setting: string]: Json };

export class ConfigurationReload {
  readonly #options: ReloadOptions;
  /**
   * The options in force. An option that needs a restart keeps its old value here, and the next reload names
   * it again.
   */
  #inForce: Settings;
  #isUnderWay = false;

  constructor(options: ReloadOptions) {
    this.#options = options;
    this.#inForce = settingsOf(options.configuration);
  }

  /** A mistake in any source changes nothing. */
  async run(node: ReloadableNode): Promise<MethodOutcome> {
    if (this.#isUnderWay)
      return refuse(
        'operation_in_progress',
        'the configuration is being read again: wait until that is done',
      );
    this.#isUnderWay = true;
    try {
      return await this.#reload(node);
    } catch (error) {
      if (!(error instanceof ConfigurationError)) throw error;
      const message = `${error.message}. The node keeps the options that it had`;
      this.#options.log.warn({}, message);
      return refuse('requirements_invalid', message);
    } finally {
      this.#isUnderWay = false;
    }
  }

  async #reload(node: ReloadableNode): Promise<Result<ResultOf<'/server/reload'>, Refusal>> {
    const { read, log } = this.#options;
    const configuration = read();
    const { warnings, logLevel, appsDir = null } = configuration;
    const wanted = settingsOf(configuration);
    const changed = settingRows.filter(({ name }) => !isDeepStrictEqual(wanted[name], this.#inForce[name]));
    const applied = changed.flatMap(({ name, changesAtOnce }) => (changesAtOnce ? [name] : []));
    const afterRestart = changed.flatMap(({ name, changesAtOnce }) => (changesAtOnce ? [] : [name]));

    log.level = logLevel;
    for (const warning of warnings) log.warn({}, warning);
    this.#inForce = {
      ...this.#inForce,
      ...Object.fromEntries(applied.map((name) => [name, wanted[name] ?? null])),
    };
    log.info({ applied, after_restart: afterRestart }, 'the configuration was read again');
    // Files in an unchanged directory may have changed as well.
    const definitions = await node.applyDefinitions(appsDir);
    return {
      ok: true,
      value: {
        applied,
        after_restart: afterRestart,
        apps: [...definitions.applied],
        refused: [...definitions.refused],
        warnings: [...warnings],
      },
    };
  }
}

function settingsOf(configuration: Configuration): Settings {
  return Object.fromEntries(settingRows.map((row) => [row.name, valueIn(configuration, row)]));
}
