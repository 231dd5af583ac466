/** The uploads of `set`, `apply` and `apps upload`, and what these commands say of them. */

import { OperatorError } from '../../node/operator/index.ts';
import { sizeText } from '../../node/protocol/index.ts';
import type { CommandContext } from '../context.ts';
import { CtlError, exitCodes } from '../exit.ts';
import { progressPrinter, safe, showWarnings } from '../output.ts';
import type { HashedSource } from './hash-source.ts';
import type { SignedSource } from './local-sources.ts';

/**
 * Returns the fields that the request of the publish gains. The leader judges whether it can do without the
 * sources that are not here.
 */
export async function uploadBeforePublish(
  context: CommandContext,
  sources: readonly SignedSource[],
  { dryRun }: { readonly dryRun?: true },
): Promise<{ readonly will_upload?: string[] }> {
  const will_upload: string[] = [];
  for (const source of sources) {
    const { is_whole, is_leader } = await askAboutSource(context, source);
    // A file in which nothing differs may be applied on any node.
    if (source.here === null || !is_leader) continue;
    if (dryRun !== true) await sendForPublish(context, source, source.here);
    else if (!is_whole) {
      context.output.line(`would upload ${sourceTitle(source)}`);
      will_upload.push(source.pin.sha256);
    }
  }
  return will_upload.length === 0 ? {} : { will_upload };
}

/**
 * A new leader may have no room for a source that its version names already. A source in force must not block
 * the other changes of a params file.
 */
async function sendForPublish(context: CommandContext, source: SignedSource, here: HashedSource) {
  try {
    await sendSource(context, source, here);
  } catch (error) {
    if (!(error instanceof CtlError) || error.details?.is_named !== true) throw error;
    showWarnings(context.output, [error.message]);
  }
}

export function askAboutSource({ request }: CommandContext, source: SignedSource) {
  return request('/grove/sources/show', { source: source.pin });
}

/** Resolves with the bytes that were sent. */
export async function sendSource(
  context: CommandContext,
  source: SignedSource,
  here: HashedSource,
): Promise<number> {
  const { output } = context;
  const { uploadSource } = await import('./upload-source.ts');
  try {
    const bytes = await uploadSource(
      context,
      here,
      `${source.app} ${source.index}`,
      progressPrinter(output, `uploading ${source.path}`),
    );
    if (bytes > 0) output.line(`uploaded ${sourceTitle(source)}: ${sizeText(bytes)}`);
    return bytes;
  } catch (cause) {
    const message = `${sourceTitle(source)} is not uploaded: ${(cause as Error).message}`;
    if (cause instanceof OperatorError)
      throw new OperatorError(cause.failure, `${message}. The same command goes on where it stopped`, {
        cause,
      });
    const { code = 'requirements_invalid', details = undefined } = cause instanceof CtlError ? cause : {};
    throw new CtlError(exitCodes.refused, code, message, { cause, details });
  } finally {
    output.progress?.('');
  }
}

export function sourceTitle({ app, path }: SignedSource): string {
  return `${safe(path)} of ${app}`;
}
