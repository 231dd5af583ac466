/** What the members' reports and the history say about single changes. */

export interface UnfollowedName {
  readonly name: string;
  /** The most similar name that an app follows; null when the leader knows none. */
  readonly nearest: string | null;
}

/** An app with an app param that follows the param `follows`. */
export interface ParamTaker {
  readonly app: string;
  readonly follows: string;
  readonly secret: boolean;
}

type Named = readonly { readonly fingerprint: string; readonly label: string }[];

/** Of the members that a request to retry is for, by their last reports. */
export interface RetriedMembers {
  /** Members that have something to try again. */
  readonly failing: Named;
  /** The apps that run now, outside their maintenance windows. Absent when there are none. */
  readonly hurried?: readonly (Named[number] & { readonly app: string })[];
  /** The app for which the named app no longer waits. */
  readonly skips_wait_for?: string;
  /** Members with an app that is held on site, and stays held. */
  readonly held: Named;
}

/**
 * The members that a restart request addresses, by their last reports. Members without the app are in no
 * list.
 */
export interface RestartedMembers {
  readonly asked: Named;
  /** Those of the asked members that are off. Absent without any. */
  readonly off?: Named;
  /** Their app fails, has undone a change, or is held. */
  readonly skipped: Named;
}

/** The same for a resume. */
export interface ResumedMembers extends RestartedMembers {
  /** Their app is not held. */
  readonly skipped: Named;
}
