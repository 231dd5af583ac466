/** The schemas of the fields in an app's definition, with error texts that follow the field's name. */

import * as z from 'zod';
import {
  isFollowable,
  isName,
  nameRule,
  paramKinds,
  sourceAdvice,
  utf8Length,
} from '../../../protocol/index.ts';
import { showingValue, withHint } from '../../../text/index.ts';
import { sourcePathProblem } from '../../files/rules/manifest.ts';
import { readSourcePin } from '../../files/rules/source-pins.ts';
import { pathMatcher, pathPatternProblem } from '../patterns/index.ts';
import { type AppConfirm, type AppRender, appSignalNames, restartActions } from '../rules/app-types.ts';
import {
  answerProblem,
  aptTextCharactersMax,
  architectures,
  changeWaitMsMax,
  commandBytesMax,
  commandWordsMax,
  confirmSlackMsDefault,
  debconfLinesMax,
  descriptionCharactersMax,
  durationText,
  fileNameOf,
  hookTimeoutMsDefault,
  hookTimeoutMsMax,
  hookTimeoutMsMin,
  httpAddressCharactersMax,
  isCarriedPackage,
  isDirectoryTarget,
  isProjectSource,
  migrateTimeoutMsDefault,
  packageProblem,
  packagesMax,
  parseDuration,
  pathBytesMax,
  patternCharactersMax,
  processNameBytesMax,
  publicKeysIn,
  readPackage,
  repositoriesMax,
  repositoryKeyBytesMax,
  templateBytesMax,
  unitCharactersMax,
  userCharactersMax,
} from '../rules/index.ts';

/** In a request a number has lost its spelling, so it is refused: `0640` would arrive as 640. A file keeps the spelling. */
export const text = z
  .string({
    error: ({ input }) => {
      if (input === undefined) return 'must be there';
      return typeof input === 'number' || typeof input === 'boolean'
        ? 'must be text: put it in quotes'
        : 'must be text';
    },
  })
  .refine((text) => text.isWellFormed(), 'holds half a character')
  .refine((value) => !value.includes('\0'), 'holds a NUL');

/** Quotes around a number or a truth value, and capitals in a word of a list, leave no doubt about what is meant. */
const lowerCase = (given: unknown) => (typeof given === 'string' ? given.toLowerCase() : given);
const numberIn = (given: unknown) =>
  typeof given === 'string' && /^[0-9]{1,15}$/.test(given) ? Number(given) : given;
const truthIn = (given: unknown) => {
  const word = lowerCase(given);
  return word === 'true' || word === 'false' ? word === 'true' : given;
};

export const flag = z.preprocess(truthIn, z.boolean('must be true or false'));

/** A flag that is off is left out, so that spelling out its default changes no definition. */
function onlyIfSet<Name extends string>(name: Name, isSet: boolean | undefined) {
  return (isSet === true ? { [name]: true } : {}) as { readonly [Field in Name]?: true };
}

export const nameField = text.refine(isName, showingValue(`must be ${nameRule}`));

export const windowField = text.refine(
  (name) => isName(name) && name !== 'always',
  showingValue('must name a param of the grove that has the hours, such as quiet-hours'),
);

export const kindField = z.preprocess(
  lowerCase,
  z.enum(paramKinds, {
    error: ({ input }) =>
      withHint(`must be one of ${paramKinds.join(', ')}`, typeof input === 'string' ? input : '', paramKinds),
  }),
);

export const descriptionField = text.refine(
  (value) => value.length <= descriptionCharactersMax,
  `is longer than ${descriptionCharactersMax} characters`,
);

/** Whoever writes a definition and the user that the node runs as have different home directories. */
const beginsAtHome = (value: string): boolean => value === '~' || value.startsWith('~/');
const homeProblem =
  'begins with ~, which could be your home directory or that of the user the node runs as: write the whole path';

const path = text
  .refine((value) => !beginsAtHome(value), { error: homeProblem, abort: true })
  .refine((value) => value.startsWith('/'), showingValue('must be a full path, beginning with /'))
  .refine((value) => utf8Length(value) <= pathBytesMax, `is longer than ${pathBytesMax} bytes`);

export const onlyWithField = path;

const accountField = (kind: 'user' | 'group') =>
  text
    .regex(/^[A-Za-z_][A-Za-z0-9_.-]*\$?$/, `is no name of a ${kind}: write one such as root or www-data`)
    .max(userCharactersMax, `is longer than ${userCharactersMax} characters`);

export const userField = accountField('user');

const timeout = z.preprocess(
  numberIn,
  z
    .int('must be a whole number of milliseconds')
    .min(hookTimeoutMsMin, `must be at least ${hookTimeoutMsMin}`)
    .max(hookTimeoutMsMax, `must be at most ${hookTimeoutMsMax}`),
);

const words = z
  .array(text, 'must be a list of words: a program and its arguments')
  .max(commandWordsMax, `has more than ${commandWordsMax} words`)
  .refine(([program = '']) => program !== '', 'must begin with a program')
  .refine(([program = '']) => !beginsAtHome(program), { error: homeProblem, abort: true })
  .refine(
    ([program = '']) => program.startsWith('/') || !program.includes('/'),
    'must begin with a full path, or the name of a program in PATH',
  )
  .refine(
    (list) => list.reduce((sum, word) => sum + utf8Length(word) + 1, 0) <= commandBytesMax,
    `is longer than ${commandBytesMax} bytes`,
  );

const commandRule = 'must be a list of words, or have command, timeout_ms, working_directory, proxy and user';
const everyMsMin = 100;
const confirmRule = 'must be true, or have command, http, link, for, within and every';

/** A list of words is short for a map with that `command`. A single value, such as a shell line, is refused and shown. */
function asCommandMap(given: unknown, context: z.RefinementCtx, rule: string): unknown {
  if (given !== undefined && typeof given !== 'object')
    context.addIssue({ code: 'custom', ...showingValue(rule) });
  return Array.isArray(given) ? { command: given } : given;
}

/** `["program", "argument"]`, or the same with its time limit, directory and user. */
const commandWith = (timeoutMsDefault: number, user: z.ZodType<string>) =>
  z.preprocess(
    (given, context) => asCommandMap(given, context, commandRule),
    z
      .strictObject(
        {
          command: words,
          timeout_ms: timeout.default(timeoutMsDefault),
          working_directory: path.nullable().default(null),
          proxy: flag.optional(),
          user: user.exactOptional(),
        },
        shapeError(commandRule),
      )
      .transform(({ proxy, ...command }) => ({ ...command, ...onlyIfSet('proxy', proxy) })),
  );

export const commandField = commandWith(hookTimeoutMsDefault, userField);
export const migrateField = commandWith(migrateTimeoutMsDefault, userField);
export const fileCheckField = commandWith(
  hookTimeoutMsDefault,
  z.never("cannot be there, because only the app's user can read the new file: move the check out of render"),
);

/** `true`, `false` or a command. A union would report a mistake in the command without its place. */
export const diagnoseField = z
  .unknown()
  .describe('true, or a command')
  .transform((given, context) => {
    const truth = truthIn(given);
    if (typeof truth === 'boolean') return truth || undefined;
    const command = commandField.safeParse(given);
    for (const issue of command.error?.issues ?? []) context.addIssue({ ...issue });
    return command.data;
  });

function writtenSourceProblem(written: unknown): string | null {
  if (typeof written !== 'string') return 'must be a path, or a map from architectures to paths';
  if (isProjectSource(written)) return null;
  return /^$|^[/~]|(^|\/)\.\.(\/|$)/.test(written)
    ? 'must be a relative path below the directory of the definition, such as logo.png or site/'
    : sourcePathProblem(written.replace(/^\.\/|\/$/g, ''));
}

/** A path, or a map of paths. A union would report a mistake in the map without its place. */
export const sourceField = z.unknown().transform((given, context) => {
  const report = (at: string[], message: string | null) => {
    if (message !== null) context.addIssue({ code: 'custom', path: at, message });
  };
  const entries = typeof given === 'object' && !Array.isArray(given) ? Object.entries(given ?? {}) : [];
  if (entries.length === 0) report([], writtenSourceProblem(given));
  for (const [name, written] of entries)
    report(
      [name],
      architectures.includes(name)
        ? writtenSourceProblem(written)
        : `is none of Debian's architectures: ${architectures.join(', ')}`,
    );
  return given as NonNullable<AppRender['source']>;
});

const pathPatternsMax = 256;

const pathPatternsField = z
  .array(
    text
      .max(patternCharactersMax, { error: `is longer than ${patternCharactersMax} characters`, abort: true })
      .superRefine((pattern, context) => {
        const message = pathPatternProblem(pattern);
        if (message !== null) context.addIssue({ code: 'custom', message, continue: false });
      }),
    'must be a list of patterns as in .gitignore, such as [data/, "*.log"]',
  )
  .max(pathPatternsMax, `has more than ${pathPatternsMax} patterns`);

export const sourcesField = z.record(
  text,
  text.transform((pin, context) => {
    const source = readSourcePin(pin);
    if (source === null) context.addIssue({ code: 'custom', message: 'must be as `apps sign` wrote it' });
    return source ?? z.NEVER;
  }),
  shapeError('is written by `apps sign`: name a file with `source` in render'),
);

export const packagesField = z
  .array(text, 'must be a list of packages, such as [nginx, curl]')
  .max(packagesMax, { error: `has more than ${packagesMax} packages`, abort: true })
  .superRefine((entries, context) => {
    for (const [index, entry] of entries.entries()) {
      const { name } = readPackage(entry);
      const first = entries.find((other) => readPackage(other).name === name);
      const problem =
        (isCarriedPackage(entry) ? writtenSourceProblem(entry) : packageProblem(entry)) ??
        (first === entry ? null : 'must name a package that the list does not have yet');
      if (problem !== null) context.addIssue({ code: 'custom', path: [index], ...showingValue(problem) });
    }
  });

const aptText = text
  .max(aptTextCharactersMax, { error: `is longer than ${aptTextCharactersMax} characters`, abort: true })
  .refine((value) => !value.includes('{{'), { error: 'takes no params: write the text out', abort: true });

const aptWord = (example: string) => aptText.regex(/^[\w./+~-]+$/, `must be one word, such as ${example}`);

const repositoryKey = text.transform((given, context) => {
  const keys = given.length > 2 * repositoryKeyBytesMax ? null : publicKeysIn(given);
  const message = `must name a file beside the definition that has an OpenPGP public key, armoured or binary, and at most ${repositoryKeyBytesMax} bytes`;
  if (keys === null) context.addIssue({ code: 'custom', message });
  return keys ?? z.NEVER;
});

const repositoryField = z
  .strictObject(
    {
      url: aptText
        .regex(/^(?:https?:\/\/|file:\/)[!$-~]+$/, 'must be one address, such as https://apt.vendor.example')
        .refine(
          (url) => !/^\w+:\/\/[^/]*@/.test(url),
          'cannot have a login, because every member can read a definition: let another app write it to /etc/apt/auth.conf.d',
        ),
      suite: aptWord('stable').exactOptional(),
      components: z.array(aptWord('main'), 'must be a list, such as [main]').default([]),
      key: repositoryKey,
    },
    shapeError('must have url and key, and may have suite and components'),
  )
  .refine(({ suite, components }) => !suite?.endsWith('/') || components.length === 0, {
    path: ['components'],
    message: 'cannot be there: a suite that ends with / is a flat repository',
  })
  .transform((given) =>
    given.components.length > 0 || given.suite?.endsWith('/') ? given : { ...given, components: ['main'] },
  );

export const repositoriesField = z
  .array(repositoryField, 'must be a list of repositories')
  .max(repositoriesMax, `has more than ${repositoriesMax} repositories`);

export const debconfField = z
  .array(
    aptText.superRefine((line, context) => {
      const message = answerProblem(line);
      if (message !== null) context.addIssue({ code: 'custom', message });
    }),
    'must be a list of lines for debconf-set-selections',
  )
  .max(debconfLinesMax, `has more than ${debconfLinesMax} lines`);

export const renderField = z
  .strictObject(
    {
      template: text
        .refine(
          (value) => utf8Length(value) <= templateBytesMax,
          `is longer than ${templateBytesMax} bytes${sourceAdvice}`,
        )
        .nullable()
        .default(null),
      template_file: path.nullable().default(null),
      source: sourceField.exactOptional(),
      keep: pathPatternsField.exactOptional(),
      exclude: pathPatternsField.exactOptional(),
      target: path,
      mode: text
        .refine(
          (value) => /^0{0,2}[0-7]{3}$/.test(value),
          showingValue('must be octal digits in quotes, such as "0640"'),
        )
        .transform((digits) => `0${digits.slice(-3)}`)
        .nullable()
        .default(null),
      owner: userField.exactOptional(),
      group: accountField('group').exactOptional(),
      check: fileCheckField.exactOptional(),
      make_directory: flag.optional(),
    },
    shapeError(
      'must have target, and template, template_file or source, and may have mode, owner, group, check, make_directory, keep and exclude',
    ),
  )
  .refine(
    ({ template, template_file, source = null }) =>
      [template, template_file, source].filter((form) => form !== null).length === 1,
    'must have either template or template_file, or else source',
  )
  .superRefine(({ source, target, keep, exclude }, context) => {
    const report = (field: string, message: string | null) => {
      if (message !== null) context.addIssue({ code: 'custom', path: [field], message });
    };
    report('target', targetProblem(target, source));
    if (isDirectoryTarget(target)) return;
    if (exclude !== undefined) report('exclude', 'is only for a source that is a directory');
    if (keep === undefined) return;
    const name = fileNameOf(target);
    if (source === undefined) report('keep', 'is only for a source');
    else if (!pathMatcher(keep)(name)) report('keep', `does not match the one file: write [${name}]`);
  })
  // Who may write a path is judged only up to its first missing directory.
  .refine(({ make_directory, target }) => !make_directory || !target.includes('/../'), {
    path: ['target'],
    message: 'cannot have .. together with make_directory: write the direct path',
  })
  .transform(({ make_directory, ...file }) => ({ ...file, ...onlyIfSet('make_directory', make_directory) }));

function targetProblem(target: string, source: AppRender['source']): string | null {
  if (source !== undefined && isDirectoryTarget(target))
    return /^\/$|\/\.{0,2}\//.test(target) ? 'must be the direct path of a directory other than /' : null;
  if (/(^|\/)\.{0,2}$/.test(target)) return 'must name a file';
  const paths = typeof source === 'object' ? Object.values(source) : [source];
  return paths.some((written) => written?.endsWith('/')) ? 'must end with /, as its source does' : null;
}

export const signalField = z.strictObject(
  {
    pid_file: path,
    signal: z.preprocess(
      (given) => (typeof given === 'string' ? given.toUpperCase().replace(/^(?!SIG)/, 'SIG') : given),
      z.enum(appSignalNames, `must be one of ${appSignalNames.join(', ')}`).default('SIGHUP'),
    ),
    process_name: text
      .refine(
        (value) => value !== '' && utf8Length(value) <= processNameBytesMax,
        `must have 1 to ${processNameBytesMax} bytes: the kernel knows no longer name`,
      )
      .nullable()
      .default(null),
  },
  shapeError('must have pid_file, and may have signal and process_name'),
);

export const restartField = z
  .strictObject(
    {
      unit: text
        .regex(/^[A-Za-z0-9:_.@\\][A-Za-z0-9:_.@\\-]*$/, 'is no name of a systemd unit')
        .refine(
          (value) => value.length <= unitCharactersMax,
          `is longer than ${unitCharactersMax} characters`,
        ),
      action: z
        .preprocess(lowerCase, z.enum(restartActions, `must be one of ${restartActions.join(', ')}`))
        .default('restart'),
      timeout_ms: timeout.default(hookTimeoutMsDefault),
      enable: flag.optional(),
    },
    shapeError('must have unit, and may have action, timeout_ms and enable'),
  )
  .transform(({ enable, ...restart }) => ({ ...restart, ...onlyIfSet('enable', enable) }));

/** `{app's param: grove's param}`. */
export const followField = z
  .record(
    text,
    text.refine(isFollowable, showingValue(`must be ${nameRule}`)),
    shapeError('must be a map from app params to the params that they follow'),
  )
  .nullish()
  .transform((given): { readonly [appParam: string]: string } => {
    const entries = Object.entries(given ?? {}).sort(([left], [right]) => (left < right ? -1 : 1));
    return Object.fromEntries(entries);
  });

export const onDriftField = z
  .preprocess(lowerCase, z.enum(['repair', 'report'], 'must be repair or report').nullish())
  .transform((given) => given ?? 'repair');

export const patternField = text
  .max(patternCharactersMax, `is longer than ${patternCharactersMax} characters`)
  .refine(isExpression, 'is no regular expression');

function isExpression(pattern: string): boolean {
  try {
    return new RegExp(pattern) instanceof RegExp;
  } catch {
    return false;
  }
}

/** Milliseconds. A bare number could mean seconds or milliseconds, so only 0 is taken without a unit. */
export const durationField = z.preprocess(
  (given) => (typeof given === 'string' || typeof given === 'number' ? parseDuration(String(given)) : null),
  z
    .number('must be a time with its unit, such as 500ms, 30s, 5m or 2h')
    .max(changeWaitMsMax, `must be at most ${durationText(changeWaitMsMax)}`),
);

/** `true`, `false`, a command alone, or the map. Undefined: changes are not judged. */
export const confirmField = z.preprocess(
  (given, context) => {
    const truth = truthIn(given);
    if (typeof truth === 'boolean') return truth ? {} : undefined;
    return asCommandMap(given, context, confirmRule);
  },
  z
    .strictObject(
      {
        command: commandField.nullable().default(null),
        http: text
          .max(httpAddressCharactersMax, `is longer than ${httpAddressCharactersMax} characters`)
          .optional(),
        link: flag.default(false),
        for: durationField.default(0),
        within: durationField.optional(),
        every: durationField
          .refine((ms) => ms >= everyMsMin, `must be at least ${durationText(everyMsMin)}`)
          .optional(),
      },
      shapeError(confirmRule),
    )
    .refine((given) => given.within === undefined || given.within > given.for, {
      path: ['within'],
      ...showingValue('must be longer than for, or no change could be confirmed'),
    })
    .refine((given) => given.every === undefined || given.command !== null || given.http !== undefined, {
      path: ['every'],
      message: 'needs a command to run: add one to confirm, or http',
    })
    .transform(
      ({ command, http, link, for: for_ms, within, every }): AppConfirm => ({
        command,
        ...(http !== undefined && { http }),
        link,
        for_ms,
        within_ms: within ?? for_ms + confirmSlackMsDefault,
        ...(every !== undefined && { every_ms: every }),
      }),
    )
    .optional(),
);

/**
 * The error for a value that is not a map, and for fields that the map cannot have. Other mistakes have specific error
 * messages.
 */
export function shapeError(problem: string): {
  error: (issue: { code?: string | undefined }) => string | undefined;
} {
  return {
    error: ({ code }) => {
      if (code === 'unrecognized_keys') return `no such field: ${problem}`;
      return code === 'invalid_type' ? problem : undefined;
    },
  };
}
