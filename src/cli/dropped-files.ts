/** For `apps sign`: the files that a definition had when it was last signed, and has no longer. */
import { existsSync } from 'node:fs';
import type { AppDefinition } from '../apps/rules/index.ts';
import { readSignedApp } from '../protocol/index.ts';
import type { CommandContext } from './context.ts';
import { safe } from './output.ts';
import { readInput } from './read-input.ts';

// i[impl signing.dropped-files]
/**
 * Prints a line for each dropped file, and returns the files. The earlier text may be of any signer, because the members run it
 * all the same. `signedTogether`: the definitions to which a file may have moved.
 */
export async function tellDroppedFiles(
  { io, output }: CommandContext,
  signedFile: string,
  definition: AppDefinition,
  signedTogether: readonly AppDefinition[],
): Promise<readonly string[]> {
  const { parseDefinitionFile } = await import('../apps/index.ts');
  const signed = existsSync(signedFile) ? readSignedApp(await readInput(io, signedFile)) : null;
  const earlier = signed?.ok ? parseDefinitionFile(signed.value.text) : null;
  const writes = ({ render }: AppDefinition, path: string) => render.some(({ target }) => target === path);
  const targets = earlier?.ok ? earlier.definition.render.map(({ target }) => target) : [];
  const dropped = targets.filter((path) => !writes(definition, path));
  for (const path of dropped) {
    const heir = signedTogether.find((other) => writes(other, path));
    const fate =
      heir === undefined
        ? 'members delete it if a signed app created it and it is unchanged'
        : `it moves to ${heir.name}`;
    output.line(`dropped ${safe(path)}: ${fate}`);
  }
  return dropped;
}
