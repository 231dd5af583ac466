/**
 * Explains the failure of a file from which the lines of a site were deleted while that site is still a
 * member.
 */
import { closingAdvice, type SettingsPlan } from '../../settings/index.ts';
import { CtlError, exitCodes } from '../exit.ts';

export type OnPlan = (plan: Required<SettingsPlan>) => void;

/**
 * Such a file fails in several ways: nobody can try it, its trial is aborted, or an app lacks a value. Each
 * gets the advice.
 */
export async function advisingOnClosedSites(apply: (onPlan: OnPlan) => Promise<void>): Promise<void> {
  const last: { advice?: ReturnType<typeof closingAdvice> } = {};
  try {
    await apply((plan) => {
      last.advice = closingAdvice(plan);
    });
  } catch (cause) {
    if (!(cause instanceof CtlError) || !last.advice) throw cause;
    if (cause.exitCode !== exitCodes.refused && cause.exitCode !== exitCodes.unfollowed) throw cause;
    throw cause.reworded(`${cause.message}\n${last.advice.text}`);
  }
}
