/** The daemon's port for signed definitions: it passes offers on, and watches root's list of signers. */
import { accessSync, constants } from 'node:fs';
import { dirname } from 'node:path';
import { type ReportedSigners, readSignedApp, reportedSigners } from '../../../node/protocol/index.ts';
import { isCode } from '../../../support/files/index.ts';
import {
  assignedDefinition,
  definitionSchemas,
  followedBy,
  readAppSigners,
  watchFiles,
} from '../../apps/index.ts';
import type { DefinitionVerifier, OfferAnswer, SignedAppOffer } from '../../ports.ts';
import { type HelperAnswer, type Perform, problemInAnswer } from '../calls.ts';
import { looksAllowed, runSwitchFiles } from '../run-switch.ts';

// g[impl signed.signers-change]
export function createDefinitionVerifier(
  ask: Perform<SignedAppOffer>,
  signersPath: string,
): DefinitionVerifier {
  let listed = listedSigners(signersPath);
  return {
    followedBy,
    unverified: (value) => {
      const file = assignedDefinition(value);
      return file.ok ? file.definition : null;
    },
    hasSigners: () => listed !== null,
    signers: () => (listed === 'unreadable' ? null : listed),
    allowsRun: () => listed !== null && looksAllowed(signersPath),
    offer: (offer, done) =>
      ask(offer, (answer) => {
        // Read the list of signers again: the system may have run out of file watches.
        listed = listedSigners(signersPath);
        done(answerOf(offer, answer));
        return null;
      }).cancel,
    watchSigners(changed) {
      const directory = dirname(signersPath);
      const watch = () =>
        watchFiles([signersPath, ...runSwitchFiles(signersPath), directory], (path) => {
          // `apps trust` makes the directory when it is missing.
          if (path === directory) {
            unwatch();
            unwatch = watch();
          }
          listed = listedSigners(signersPath);
          changed();
        });
      let unwatch = watch();
      listed = listedSigners(signersPath);
      return () => unwatch();
    },
  };
}

/** A list that only root can read counts: the helper judges it. */
function listedSigners(path: string): ReportedSigners | 'unreadable' | null {
  try {
    accessSync(path, constants.R_OK);
  } catch (error) {
    return isCode(error, 'EACCES') ? 'unreadable' : null;
  }
  const list = readAppSigners(path);
  return list.keys.length === 0 ? null : reportedSigners(list);
}

function answerOf({ value }: SignedAppOffer, answer: HelperAnswer): OfferAnswer {
  const result = answer.type === 'offered' ? answer.verdict : null;
  if (result?.ok === false) return result;
  const [parsed, read] = [definitionSchemas.signed.safeParse(result?.value), readSignedApp(value)];
  if (!parsed.success || !read.ok)
    return {
      ok: false,
      reason: {
        code: 'app-refused',
        message: `cannot be verified: ${problemInAnswer(answer)}`,
        ...(result === null && { isUnanswered: true }),
      },
    };
  const { digest, signer } = read.value;
  return { ok: true, value: { ...parsed.data, signed: { value, digest, signer } } };
}
