/** What a member's report says about the signed definition that the report's version assigns to an app. */
import { isBeforeChange, meaningOf, paramOfApp, shortDigest } from '../../../node/protocol/index.ts';
import type { ListedApp } from '../../../node/protocol/reports/report-apps.ts';
import type { AppTrouble } from '../../../node/protocol/reports/report-details.ts';
import { blamesAny } from './app-troubles.ts';

/** What a member's last report says about one app. Releases are named by their short digests. */
export interface Witness {
  readonly runs?: string | undefined;
  readonly failedWith?: string | undefined;
  readonly awaits?: string | undefined;
  /** The earlier release that is in place after the failure. */
  readonly backOn?: string | undefined;
  readonly isUnhealthy?: boolean;
  /** The version whose values the app runs. */
  readonly seq?: number | null;
  /** The report cannot tell, because it had no room for the app, or the app is held. */
  readonly isUnclear?: boolean;
}

interface DefinitionOutcome {
  /** The member has refused the definition, or has failed with it. */
  readonly hasFailed: boolean;
  /** The definition is the one in place, even if it fails or is still on probation. */
  readonly isInPlace: boolean;
}

/** `troubles` are those of this app. */
export function definitionOutcome(
  app: string,
  listed: ListedApp | undefined,
  troubles: readonly AppTrouble[],
  isRefused = listed?.state === 'refused',
): DefinitionOutcome {
  const isBlamed =
    isRefused || troubles.some((one) => one.code !== 'app-unhealthy' && blamesAny(one, [paramOfApp(app)]));
  const isHeldBack =
    isBlamed || troubles.some((one) => one.fetch || meaningOf(one).isIdle || one.code === 'param-missing');
  const isInPlace =
    listed !== undefined && listed.digest === undefined && (listed.seq !== null || !isHeldBack);
  return {
    // Each new attempt places the files again.
    hasFailed: isBlamed && !troubles.some((one) => isBeforeChange(one) && !one.fetch?.is_placing),
    isInPlace,
  };
}

/** `assigned`: the digest of the definition that the report's version assigns, if that version is known. */
export function witnessOf(
  listed: ListedApp,
  troubles: readonly AppTrouble[],
  assigned: string | undefined,
): Witness {
  const { app, state, seq, digest: other, awaitsWindow } = listed;
  const { hasFailed, isInPlace } = definitionOutcome(app, listed, troubles);
  const own = assigned && shortDigest(assigned);
  // After an undo, and before a change that waits for its window, the app runs its last good state.
  const isLastGood = state === 'undone' || awaitsWindow === true;
  const hasPassed = (isLastGood && seq !== null) || troubles.every((one) => meaningOf(one).isAfterChange);
  if (isInPlace && hasPassed) return { runs: own, seq };
  // A hold hides all other troubles of the app.
  if (isInPlace && state === 'held') return { isUnclear: true };
  return {
    runs: isLastGood ? other : undefined,
    seq,
    isUnhealthy: listed.health === 'unhealthy',
    ...(hasFailed ? { failedWith: own, backOn: other } : !isInPlace && { awaits: own }),
  };
}
