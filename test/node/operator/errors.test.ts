/** The documented list of error codes matches the code. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { errorTable } from '../../../src/node/operator/errors.ts';

const reference = readFileSync(new URL('../../../docs/reference/errors.md', import.meta.url), 'utf8');

/** The section under a heading. */
function section(heading: string): string {
  return reference.split(/^## /m).find((text) => text.startsWith(`${heading}\n`)) ?? '';
}

function codesIn(text: string): string[] {
  return [...text.matchAll(/^\| `([a-z_]+)` \|/gm)].map((match) => match[1] ?? '').sort();
}

describe('docs/reference/errors.md', () => {
  // i[verify errors.codes]
  it('lists exactly the codes of the operator interface', () => {
    expect(codesIn(section('Refusals'))).toEqual(Object.keys(errorTable).sort());
  });

  it('lists exactly the codes the command line adds', () => {
    const source = [
      'node/operator/operator-error.ts',
      'node/operator/client.ts',
      'node/operator/connect.ts',
      'cli/exit.ts',
      'cli/commands/rollout.ts',
      'cli/commands/apply.ts',
      'cli/apply/take-turns.ts',
      'cli/apply/unconfirmed.ts',
      'deploy/operate/wait/wait-failures.ts',
      'cli/program.ts',
      'cli/answer-types.ts',
      'cli/connect.ts',
      'cli/commands/doctor.ts',
      'node/operator/local-key.ts',
      'node/operator/data-directory.ts',
      'node/operator/known-hosts.ts',
    ]
      .map((name) => readFileSync(new URL(`../../../src/${name}`, import.meta.url), 'utf8'))
      .join('\n');
    const used = source.matchAll(
      /(?:new (?:OperatorError|CtlError)\(\s*(?:exitCodes\.\w+,\s*)?|\{\s*code: )'([a-z_]+)'/g,
    );
    const added = [...used].map((match) => match[1] ?? '').filter((code) => code !== 'requirements_invalid');
    expect([...new Set(added)].sort()).toEqual(codesIn(section('Errors of the command line')));
  });
});
