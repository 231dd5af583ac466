/**
 * Finds a member or a key by the name that an operator typed. This file must not import schemas, because the
 * command line loads it too.
 */

import { findByName, type Named } from '../../support/text/index.ts';
import { printable, refuse, refuseField } from '../protocol/index.ts';
import type { Refusal, Result } from '../protocol/types.ts';

/**
 * Finds the entry of `known` that an operator named. If the name is unknown or ambiguous, returns a refusal
 * that helps the operator to correct it.
 */
export function findNamed<Known extends Named>(
  text: string,
  known: readonly Known[],
  seeAlso: string,
): Result<Known, Refusal> {
  const found = findByName(text, known);
  if (found.ok) return found;
  const problem = printable(found.problem, problemCharactersMax);
  return found.isUnclear
    ? refuseField('fingerprint', problem)
    : refuse('not_found', `${problem}: see ${seeAlso}`);
}

const problemCharactersMax = 1_000;
