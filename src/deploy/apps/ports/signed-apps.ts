/**
 * The ports for apps that the grove assigns: the verifier of signed definitions, and their part of the store.
 */

import type { ReportedSigners, Result } from '../../../node/protocol/index.ts';
import type { AppDefinition, NamedValue } from '../rules/app-types.ts';

export interface OfferRefusal {
  /** The code of the member's problem. */
  readonly code:
    | 'app-no-signers'
    | 'app-untrusted-key'
    | 'app-not-for-machine'
    | 'app-is-local'
    | 'app-refused';
  /** Ends a sentence that begins with the name of the param. */
  readonly message: string;
  /**
   * The helper could not be asked. The app's values go on waiting, because they may be meant for this
   * definition.
   */
  readonly isUnanswered?: true;
}

export type OfferAnswer = Result<AppDefinition, OfferRefusal>;

export interface SignedAppOffer {
  readonly app: string;
  /** The text and its signature, as the payload has them. */
  readonly value: string;
  /**
   * The local app of this name. The offer is accepted only if the two are equal, and the local file is then
   * set aside.
   */
  readonly local: AppDefinition | null;
  /** The two are only compared, and the local file stays. */
  readonly keepsLocal?: boolean;
  /**
   * The app's current signed value. An offer that parses to the same definition replaces it without a run.
   */
  readonly held?: string | undefined;
}

/** The only way from the text in a payload to a definition. No method throws. */
export interface DefinitionVerifier {
  /** Calls `done` once, never inside the call, and never after the returned cancel function. */
  offer(offer: SignedAppOffer, done: (answer: OfferAnswer) => void): () => void;
  /**
   * The grove params that the text follows. It is not verified, so this serves only the leader's choice of a
   * trial's evidence.
   */
  readonly followedBy: (value: string) => readonly string[];
  /**
   * Parses a signed value without verifying it; null if invalid. Only for completing reports on the leader:
   * never run the result.
   */
  readonly unverified: (value: string) => AppDefinition | null;
  /** Whether root lists a signer on this machine. Reads no file. */
  hasSigners(): boolean;
  /** The keys that root lists. Null without any, and when only root can read them. Reads no file. */
  signers(): ReportedSigners | null;
  /** Whether root lists a signer and allows `run`. Absent: no. */
  allowsRun?(): boolean;
  /**
   * Calls `changed` when the list of signers, or the switch of `run`, may have changed. Returns a function
   * that ends the watch.
   */
  watchSigners(changed: () => void): () => void;
}

/** This member's value of the param `app-NAME`, and the version that set it. */
export interface AssignedText {
  readonly app: string;
  readonly value: string;
  readonly seq: number;
}

/** How far an app has followed its param: `offered`, then `accepted`, `equal` or `refused`, then `taken`. */
export type Assignment =
  | (AssignedText & { readonly is: 'offered' })
  | (AssignedText & { readonly is: 'accepted'; readonly definition: AppDefinition })
  | (AssignedText & { readonly is: 'refused'; readonly refusal: OfferRefusal })
  /**
   * A tried definition equals the local app. That app moves over after the promotion, because an abort would
   * end it.
   */
  | (AssignedText & { readonly is: 'equal' })
  | (AssignedText & { readonly is: 'taken' })
  /** The app is a signed one, and the grove no longer assigns it. */
  | { readonly app: string; readonly is: 'withdrawn' };

/** A value that was set on this machine for a signed app that has ended. A secret is encrypted. */
export interface LeftValue {
  readonly name: string;
  readonly value: string;
  readonly isSecret: boolean;
}

/** Every write is durable. */
export interface AssignmentStore {
  /**
   * Empty outside a grove. Follows from the stored params, so it is true from the transaction of a payload
   * on.
   */
  all(): readonly Assignment[];
  /** Whether this member has a text of any app. Asks no table. */
  hasAssigned(): boolean;
  of(app: string): Assignment | null;
  noteAnswer(text: AssignedText, answer: OfferAnswer | 'equal'): void;
  /** Creates the app with these values in place of its left ones. Its first run is due. */
  begin(definition: AppDefinition, values: readonly NamedValue[], at: string): void;
  /**
   * Puts an equal signed definition in place of the app's own, and of a last good one that is given. Nothing
   * has to run.
   */
  replace(definition: AppDefinition, also: { lastGood: boolean; prepared: string | null }): void;
  /** Removes the app, and keeps the values that were set on this machine. */
  end(app: string): void;
  leftValues(app: string): readonly LeftValue[];
  /** Returns false when there were none. */
  dropLeftValues(app: string): boolean;
}
