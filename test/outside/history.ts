/**
 * The record of one run: what clients asked, what nodes answered and read, and which faults happened. It is
 * saved as JSON.
 */

export interface History {
  readonly seed: number;
  /** The kinds of faults that the run chose from. */
  readonly faults: readonly string[];
  readonly entries: readonly Entry[];
}

/**
 * `atMs` and `beganMs` are times of the machine's monotonic clock, which all processes share and no fault
 * changes.
 */
export type Entry = { readonly atMs: number; readonly node: number } & (Observation | Operation);
export type EntryOf<Kind extends Entry['kind']> = Extract<Entry, { kind: Kind }>;

/** What the program around a node sees. A version is named by its signature. */
export type Observation =
  | { readonly kind: 'started'; readonly fingerprint: string }
  /** The node's version. `signed` is left out where an earlier entry has it. */
  | { readonly kind: 'read'; readonly beganMs: number; readonly signature: string; readonly signed?: Signed }
  /** The node's plain params, between two reads of one version. */
  | { readonly kind: 'params'; readonly signature: string; readonly values: Values }
  /**
   * Of a leader: the fingerprints that it calls up to date, and the marks and labels that it names as undone.
   */
  | {
      readonly kind: 'verdict';
      readonly signature: string;
      readonly upToDate: readonly string[];
      readonly undone: readonly string[];
      /** It says of a lost version that it cannot tell what is undone. */
      readonly cannotTell?: boolean;
    }
  | { readonly kind: 'fork'; readonly seq: number }
  /** A call of a watcher of `name` and a second param. Every write sets both params to the same value. */
  | { readonly kind: 'watched'; readonly name: string; readonly values: readonly (string | null)[] };

/** What the test does to a node. */
export type Operation =
  | Request
  | { readonly kind: 'fault'; readonly what: string }
  | { readonly kind: 'fault-ended'; readonly what: string }
  | { readonly kind: 'restored' }
  /** The node was cut off from all others since its restore at `beganMs`. */
  | { readonly kind: 'restored-alone'; readonly beganMs: number }
  | { readonly kind: 'died'; readonly stderr: string };

export interface Request extends Purpose {
  readonly kind: 'request';
  readonly method: string;
  readonly beganMs: number;
  /** `unknown`: no answer came. */
  readonly outcome: 'ok' | 'refused' | 'unknown';
  readonly seq?: number | undefined;
  readonly message?: string | undefined;
}

/** What the checker has to know of a request. */
export interface Purpose {
  /**
   * Each write adds a param or a group with a name of its own, its mark. So the marks of a version show which
   * writes it builds on.
   */
  readonly mark?: string;
  /** Of a compare-and-set: the signature of the version whose number it expects. */
  readonly expects?: string;
  /**
   * A revoked member's label, or a param that is unset. Neither name is given out twice, so one that returns
   * is an undone removal.
   */
  readonly removes?: string;
  /** Of a hand-over: the new leader's fingerprint. */
  readonly successor?: string;
  /** The write came after all faults had ended, and the nodes had one version. */
  readonly isLast?: true;
}

export type Values = { readonly [name: string]: string };

/**
 * The answer of `/grove/payload`, with the fields that this test reads. docs/spec/grove/terms.md explains
 * them.
 */
export interface Signed {
  readonly signature: string;
  readonly leader_key: string;
  readonly payload: {
    readonly seq: number;
    readonly leader_fp: string;
    readonly members: readonly { readonly fp: string; readonly label: string }[];
    readonly params: readonly { readonly name: string; readonly value: string }[];
    readonly groups?: readonly { readonly name: string }[];
    readonly terms?: readonly Term[];
    readonly standby?: readonly { readonly leader_fp: string }[];
    readonly issue?: number;
    readonly now?: true;
  };
}

export interface Term {
  readonly leader_key: string;
  readonly issue?: number;
  readonly rank?: number;
  readonly recovery?: number;
  readonly after?: { readonly seq: number };
}
