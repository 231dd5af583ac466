/** The properties every simulated grove is held to. */

import type { Check } from '../world/world.ts';
import { appliedIsVerified } from './applied-is-verified.ts';
import { appsKeepOrder } from './apps-keep-order.ts';
import { boundParamsFollow } from './bound-params-follow.ts';
import { placedBytesAreSigned, sourcesArrive } from './carried-files.ts';
import { changesInWindow } from './changes-in-window.ts';
import { claimsAreStored } from './claims-are-stored.ts';
import { endedTokensStayEnded } from './ended-tokens-stay-ended.ts';
import { everybodyCurrent } from './everybody-current.ts';
import { filesAreGood } from './files-are-good.ts';
import { healedWaits } from './healed-waits.ts';
import { heldChangeStays } from './held-change-stays.ts';
import { laterValueStays } from './later-value-stays.ts';
import { machineRunsWanted } from './machine-runs-wanted.ts';
import { membersFindBack } from './members-find-back.ts';
import { noActorFails } from './no-actor-fails.ts';
import { noOkIsUndone } from './no-ok-is-undone.ts';
import { noOlderValues } from './no-older-values.ts';
import { nothingLeaks } from './nothing-leaks.ts';
import { oneCommandAnApp } from './one-command-an-app.ts';
import { oneContentPerNumber } from './one-content-per-number.ts';
import { phasesFollowArrows } from './phases-follow-arrows.ts';
import { promotedAfterBake } from './promoted-after-bake.ts';
import { promotedOnReports } from './promoted-on-reports.ts';
import { removedStaysOut } from './removed-stays-out.ts';
import { reportsAreGenuine } from './reports-are-genuine.ts';
import { requestsAreAnswered } from './requests-are-answered.ts';
import { revokedLinksClose } from './revoked-links-close.ts';
import { secretOnlyForReaders } from './secret-only-for-readers.ts';
import { seqNeverFalls } from './seq-never-falls.ts';
import { serviceRunsWhatWorked } from './service-runs-what-worked.ts';
import { assignedAppsRun, signersAllow, triedAppStaysInTrial } from './signed-apps.ts';
import { triedStaysInTrial } from './tried-stays-in-trial.ts';
import { trustIsMembership } from './trust-is-membership.ts';
import { valuesFollowLevels } from './values-follow-levels.ts';
import { verdictIsTrue } from './verdict-is-true.ts';
import { waitIsTrue } from './wait-is-true.ts';

export type { Check } from '../world/world.ts';
export { appsBehind } from './bound-params-follow.ts';
export { membersBehind } from './everybody-current.ts';
export { membersStranded } from './members-find-back.ts';
export { valuesBehind } from './values-follow-levels.ts';

/** Fresh ones for one world. */
export function standardChecks(): readonly Check[] {
  return [
    seqNeverFalls(),
    appliedIsVerified(),
    oneContentPerNumber(),
    secretOnlyForReaders(),
    heldChangeStays(),
    noOkIsUndone(),
    trustIsMembership(),
    revokedLinksClose(),
    removedStaysOut(),
    endedTokensStayEnded(),
    boundParamsFollow(),
    valuesFollowLevels(),
    triedStaysInTrial(),
    promotedOnReports(),
    promotedAfterBake(),
    oneCommandAnApp(),
    phasesFollowArrows(),
    changesInWindow(),
    appsKeepOrder(),
    noOlderValues(),
    filesAreGood(),
    healedWaits(),
    serviceRunsWhatWorked(),
    machineRunsWanted(),
    laterValueStays(),
    signersAllow(),
    triedAppStaysInTrial(),
    assignedAppsRun(),
    sourcesArrive(),
    placedBytesAreSigned(),
    claimsAreStored(),
    reportsAreGenuine(),
    verdictIsTrue(),
    waitIsTrue(),
    requestsAreAnswered(),
    noActorFails(),
    everybodyCurrent(),
    membersFindBack(),
    nothingLeaks(),
  ];
}
