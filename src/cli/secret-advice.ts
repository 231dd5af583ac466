/** Prints `secret_advice`, which the answer to any change has when a reader of secrets lost its membership or its role, or a next leader is named. */
import type { Json } from '../protocol/types.ts';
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
    lines.push(...listOf(answer, 'secret_advice').flatMap(linesOf));
    return answer;
  };
  try {
    await command({ ...context, request });
  } finally {
    for (const line of lines) context.output.line(safe(line, lineCharactersMax));
  }
}

function linesOf(advice: Json): readonly string[] {
  const commands = listOf(advice, 'commands').map((command) => `  ${command}`);
  return [`advice: ${fieldOf(advice, 'message')}${commands.length === 0 ? '' : ':'}`, ...commands];
}

function listOf(value: Json, name: string): readonly Json[] {
  const list = fieldOf(value, name);
  return Array.isArray(list) ? list : [];
}

function fieldOf(value: Json, name: string): Json | undefined {
  return (value as { readonly [key: string]: Json } | null)?.[name];
}
