/** The parts from which the definitions of simulated apps are made. */
import type { AppDefinition } from '../../deploy/apps/rules/index.ts';

type Param = AppDefinition['params'][number];

export function textParam(name: string, fields: Partial<Param> = {}): Param {
  return {
    name,
    kind: 'text',
    required: false,
    default_value: null,
    description: '',
    secret: false,
    ...fields,
  };
}

export function command(words: readonly string[], timeoutMs = 5_000) {
  return { command: words, timeout_ms: timeoutMs, working_directory: null };
}

export function renderedFile(target: string, template: string | null) {
  return { target, template, template_file: null, mode: null };
}
