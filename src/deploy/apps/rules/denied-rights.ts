/** Recognises in the output of another program that the system denied it a right. Exit codes do not tell. */

/** As the C library, sudo and systemctl say it. */
const denial =
  /read-only|may not (?!be executed)|permission denied|not permitted|access denied|authentication required|new privileges|must be (?:owned by uid 0|root|run as root)|connect to (?:system scope )?bus/i;

export function reportsDeniedRights(output: string): boolean {
  return denial.test(output);
}
