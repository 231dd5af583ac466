/**
 * Prints `secret_advice`, which the answer to any change has when a reader of secrets lost its membership or
 * its role, or a next leader is named.
 */
import type { Changed, SecretAdvice } from '../node/operator/results.ts';
import type { CommandContext } from './context.ts';
import { type Output, safe, showCommand } from './output.ts';

/** A command names up to 256 readers. */
const lineCharactersMax = 32_768;

// g[impl secret.former-leaders]
/**
 * Runs a command, and prints the advice below its lines. Also when it fails later, since the change is
 * published.
 */
export async function withSecretAdvice(
  context: CommandContext,
  command: (context: CommandContext) => Promise<void>,
): Promise<void> {
  const advice: SecretAdvice[] = [];
  const request: CommandContext['request'] = async (method, params) => {
    const answer = await context.request(method, params);
    advice.push(...((answer as Partial<Changed> | null)?.secret_advice ?? []));
    return answer;
  };
  try {
    await command({ ...context, request });
  } finally {
    for (const one of advice) showAdvice(context.output, one);
  }
}

function showAdvice(output: Output, { message, commands }: SecretAdvice): void {
  output.line(`advice: ${safe(message, lineCharactersMax)}${commands.length === 0 ? '' : ':'}`);
  for (const command of commands) showCommand(output, safe(command, lineCharactersMax));
}
