/** The types of `node.config`. They depend on no library of schemas. */

/** The part of Standard Schema, version 1, that Grove uses. Schemas of zod, valibot and arktype have it. */
export interface ValueSchema<Input = unknown, Output = unknown> {
  readonly '~standard': {
    readonly validate: (value: unknown) => Checked<Output> | Promise<Checked<Output>>;
    /** Standard JSON Schema, which names the keys of an object. */
    readonly jsonSchema?: {
      input(options: { target: string; libraryOptions?: Record<string, unknown> }): Record<string, unknown>;
    };
    readonly types?: { readonly input: Input; readonly output: Output } | undefined;
  };
}

type Checked<Output> =
  { readonly value: Output; readonly issues?: undefined } | { readonly issues: readonly Issue[] };

export interface Issue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

/** A schema for each param, or the schema of an object with all of them. */
export type ConfigSchemas = { readonly [name: string]: ValueSchema } | ValueSchema;

type TypesOf<Schema> = NonNullable<Extract<Schema, ValueSchema>['~standard']['types']>;

export type ConfigValues<Schemas extends ConfigSchemas> = Schemas extends ValueSchema
  ? Readonly<TypesOf<Schemas>['output']>
  : { readonly [Name in keyof Schemas]: TypesOf<Schemas[Name]>['output'] };

/** A schema such as `z.number()` would refuse every value, so it does not compile. */
type ReadingText<Schemas extends ConfigSchemas> = Schemas extends ValueSchema
  ? TextNeeded<KeysWithoutText<TypesOf<Schemas>['input']>>
  : TextNeeded<KeysWithoutText<{ [Name in keyof Schemas]: TypesOf<Schemas[Name]>['input'] }>>;

type TextNeeded<Names extends PropertyKey> = [Names] extends [never]
  ? unknown
  : { readonly [Name in Names]: 'a value is a text, so its schema must take one' };

/**
 * The keys whose schema accepts no text, in every branch of a union. A key that must be absent in its branch
 * is not counted.
 */
type KeysWithoutText<Input> = Input extends object
  ? keyof { [Name in keyof Input as TakesText<Input[Name]> extends true ? never : Name]: unknown }
  : never;

type TakesText<Input> = string extends Input
  ? true
  : [Input] extends [undefined]
    ? true
    : [Extract<Input, string>] extends [never]
      ? false
      : true;

export interface Config<Values> extends AsyncDisposable {
  /** The last accepted values. Each acceptance makes a new object. */
  readonly current: Values;
  /** Ends the calls and the reports at once, and resolves after the clean-ups. `current` stays. */
  stop(): Promise<void>;
}

export interface ConfigOptions {
  /** Under this name the leader shows the config among the member's apps. Default: `program`. */
  readonly name?: string | undefined;
  /** The time for the schemas and `apply` together. Default: 30,000. */
  readonly timeoutMs?: number | undefined;
  /** Ends the wait for the first values, and has no effect after that. */
  readonly signal?: AbortSignal | undefined;
  /** A health check, which passes with `true`. */
  readonly healthy?: (() => boolean | Promise<boolean>) | undefined;
}

/**
 * Resolves when the program has accepted a set of values. `apply` gets each set that fits the schemas, also
 * the first, and refuses it by throwing. Its `signal` aborts when the time is over, when newer values have
 * come, and when the config stops. A function that it returns is its clean-up, which runs when a later call
 * has been accepted, and at the stop.
 */
export type NodeConfig = <Schemas extends ConfigSchemas>(
  schemas: Schemas & ReadingText<Schemas>,
  apply?: (values: ConfigValues<Schemas>, call: { readonly signal: AbortSignal }) => unknown,
  options?: ConfigOptions,
) => Promise<Config<ConfigValues<Schemas>>>;

/** A key such as `flag-*` stands for every name that matches it, and any of those may have no value. */
export type FollowedValues<Schemas extends ConfigSchemas> = Schemas extends ValueSchema
  ? ConfigValues<Schemas>
  : {
      readonly [Key in keyof Schemas as Key extends `${infer Start}*` ? `${Start}${string}` : Key]:
        | TypesOf<Schemas[Key]>['output']
        | (Key extends `${string}*` ? undefined : never);
    };

/** The `config` of `grove-node/follow`. It is that of an embedded node, and also takes patterns. */
export type FollowConfig = <Schemas extends ConfigSchemas>(
  schemas: Schemas & ReadingText<Schemas>,
  apply?: (values: FollowedValues<Schemas>, call: { readonly signal: AbortSignal }) => unknown,
  options?: ConfigOptions,
) => Promise<Config<FollowedValues<Schemas>>>;

export type Typed = { readonly [name: string]: unknown };
export type Apply = (values: Typed, call: { readonly signal: AbortSignal }) => unknown;
