/** Files with a secret that every user can read. An earlier release wrote them, or somebody has opened them since. */
import { isOpen, modeInSeal, readMadeFrom } from '../../deploy/apps/index.ts';
import type { DeployNodeStore } from '../../deploy/store/index.ts';
import type { Problem } from '../../operator/index.ts';
import { problemOf } from '../../protocol/index.ts';

const filesMax = 10;

// i[impl app.open-secret]
/** By the node's records, so that a report touches no file. A definition that names an open mode has chosen it. */
export function openSecrets({ apps }: DeployNodeStore): readonly Problem[] {
  const open = (apps.appsCount() === 0 ? [] : apps.apps()).flatMap(
    ({ definition: { name, params, render } }) => {
      if (!params.some(({ secret }) => secret)) return [];
      const meant = render.filter(({ mode }) => mode === null || !isOpen(Number.parseInt(mode, 8)));
      return (meant.length === 0 ? [] : apps.files(name))
        .filter(
          ({ seal, madeFrom }) =>
            readMadeFrom(madeFrom).secretNames.length > 0 && isOpen(modeInSeal(seal) ?? 0),
        )
        .flatMap(({ target }) => (meant.some((one) => one.target === target) ? { app: name, target } : []));
    },
  );
  return open.slice(0, filesMax).map((file) => problemOf('secret-readable', file));
}
