/** Prints `secret_advice`, which the answer to any change has when a reader of secrets lost its membership or its role, or a next leader is named. */
import type { Changed, SecretAdvice } from '../operator/contract/results.ts';
import type { CommandContext } from './context.ts';
import { safe } from './output.ts';

/** A command names up to 256 readers. */
const lineCharactersMax = 32_768;

// g[impl secret.former-leaders]
/** Runs a command, and prints the advice below its lines. Also when it fails later, since the change is published. */
export async function withSecretAdvice(
  context: CommandContext,
  command: (context: CommandContext) => Promise<void>,
): Promise<void> {
  const lines: string[] = [];
  const request: CommandContext['request'] = async (method, params) => {
    const answer = await context.request(method, params);
    lines.push(...((answer as Partial<Changed> | null)?.secret_advice ?? []).flatMap(linesOf));
    return answer;
  };
  try {
    await command({ ...context, request });
  } finally {
    for (const line of lines) context.output.line(safe(line, lineCharactersMax));
  }
}

function linesOf({ message, commands }: SecretAdvice): readonly string[] {
  return [
    `advice: ${message}${commands.length === 0 ? '' : ':'}`,
    ...commands.map((command) => `  ${command}`),
  ];
}
