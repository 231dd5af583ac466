/** Every bound of apps in one place, with the relations between them. Bytes are UTF-8 bytes. */
import {
  assert,
  capacityBytesMax,
  nameCharactersMax,
  paramValueBytesMax,
  payloadBytesMax,
} from '../../../node/protocol/index.ts';

// A node.
export const appsMax = 1_024;
export const mappingsMax = 8_192;

// Definitions.
/** A definition as JSON. */
export const definitionBytesMax = 262_144;
/** A file that holds one, with white space, comments and what `apps show` adds. */
export const definitionFileBytesMax = 1_048_576;
export const appParamsMax = 128;
// g[impl capacity.bounds]
/**
 * All values of one app together. Root's helper and `check` do not know the grove's capacity, so the highest
 * one counts.
 */
export const appValuesBytesMax = Math.min(appParamsMax * paramValueBytesMax, capacityBytesMax);
export const descriptionCharactersMax = 1_024;
export const commandWordsMax = 64;
export const commandBytesMax = 16_384;
export const rendersMax = 16;
export const pathBytesMax = 1_024;
export const unitCharactersMax = 255;
export const processNameBytesMax = 15;
export const patternCharactersMax = 1_024;
export const userCharactersMax = 32;
export const repositoriesMax = 16;
export const repositoryKeyBytesMax = 65_536;
export const debconfLinesMax = 256;
export const aptTextCharactersMax = 2_048;
export const packagesMax = 256;
export const packageEntryCharactersMax = 200;
export const httpAddressCharactersMax = 2_048;

// Safe changes.
/** The longest `rest`, `spread` and probation: a timer holds 24 days at most. */
export const changeWaitMsMax = 7 * 24 * 60 * 60_000;
export const holdMsMax = 366 * 24 * 60 * 60_000;
/** systemd gives a unit up after five starts in ten seconds. */
export const restAfterRestartMs = 3_000;
/** Without `within`, a probation may last this much longer than `for`. */
export const confirmSlackMsDefault = 60_000;

// Runs.
export const hookTimeoutMsDefault = 60_000;
export const migrateTimeoutMsDefault = 10 * 60_000;
export const hookTimeoutMsMin = 100;
export const hookTimeoutMsMax = 24 * 60 * 60_000;
export const httpProbeTimeoutMs = 10_000;
/** How long `packages` waits for another program's lock on apt or dpkg. */
export const packageLockWaitMsMax = 15 * 60_000;
/** Between SIGTERM and SIGKILL. */
export const hookKillGraceMs = 2_000;
/** How long output is waited for after the program ended, when another process still holds it open. */
export const hookDrainMs = 250;
/** Longer output is shortened: this many bytes remain at the beginning, and as many at the end. */
export const hookOutputBytesMax = 65_536;
/** Earlier values of an app's secret params that are still hidden in the output of its commands. */
export const replacedSecretsMax = 32;
/** Secrets that the node keeps, over all apps, to hide them in files that their apps have given up. */
export const leftSecretsMax = 128;
export const hookRunIdPattern = /^[A-Za-z0-9_-]{1,64}$/;
/** Every value fits a variable. */
export const hookVariableBytesMax = paramValueBytesMax;
/**
 * Arguments and environment of a run, as the kernel counts them. Linux takes 2 MiB with a usual stack limit,
 * macOS 1 MiB.
 */
export const hookStartBytesMax = 1_000_000;
/** One argument or variable: Linux refuses more. */
export const hookStartStringBytesMax = 131_071;

// Templates.
export const templateBytesMax = 65_536;
/** Maximum size of a template file. */
export const templateFileBytesMax = 262_144;
export const templateDepthMax = 16;
/** One file can hold all values of its app. */
export const renderedBytesMax = appValuesBytesMax + templateFileBytesMax;
export const pidFileBytesMax = 4_096;

const variableNameBytesMax = 'PARAM_='.length + nameCharactersMax + 1;
/**
 * The scrubbed environment, `CHANGED_PARAMS`, `OLD_VALUE`, `NEW_VALUE` and the short ones; 16 bytes of
 * pointer for each.
 */
const otherBytesMax = 65_536 + appParamsMax * (nameCharactersMax + 1) + 2 * (hookVariableBytesMax + 16);
/**
 * The earlier and the present values together, up to which a command gets the earlier ones as variables too.
 */
export const hookValuesBytesMax =
  hookStartBytesMax -
  commandBytesMax -
  otherBytesMax -
  2 * appParamsMax * ('OLD_'.length + variableNameBytesMax + 16);

// The kernel's bound does not grow with a grove's capacity: the leader warns of an app whose values come near
// it, and beyond it a command fails as `too_big`.
assert(
  commandBytesMax + otherBytesMax + appParamsMax * (variableNameBytesMax + 16) + payloadBytesMax <=
    hookStartBytesMax,
  'a command can be given all values of a payload of the default size',
);
assert(variableNameBytesMax + hookVariableBytesMax < hookStartStringBytesMax, 'a variable is one string');
assert(2 * definitionBytesMax < definitionFileBytesMax, 'what is shown of an app can be read again');
assert(hookOutputBytesMax % 2 === 0, 'half of the output is its beginning');
