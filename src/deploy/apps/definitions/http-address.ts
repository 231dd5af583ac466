/**
 * The address in `confirm.http`. Its port and its path are filled in apart from the host, so no value can
 * choose another host.
 */
import type { Result } from '../../../node/protocol/types.ts';
import type { AppValues } from '../rules/app-types.ts';
import { renderTemplate, templateProblem } from './template.ts';

export interface HttpAddress {
  readonly isSecure: boolean;
  readonly host: string;
  readonly port: number;
  readonly path: string;
}

const addressPattern = /^(https?):\/\/([\w.-]+|\[[\da-f:.]+\])(?::(\d+|\{{2,3}[^{}]+\}{2,3}))?([/?].*)?$/i;
const addressRule =
  'must be an address such as "http://127.0.0.1:{{port}}/{{path}}": the host is written out, and has no user or password';
const portRule = 'must have a port from 1 to 65535';

/** What is wrong with the address whatever the values; null when nothing is. `names`: the app's params. */
export function httpAddressProblem(written: string, names: readonly string[]): string | null {
  const parts = partsOf(written);
  if (parts === null) return addressRule;
  if (!parts.port.startsWith('{') && !isPort(parts.port)) return portRule;
  return (templateProblem(parts.port, names) ?? templateProblem(parts.path, names))?.message ?? null;
}

/** The reason of a refusal holds no value. */
export function fillHttpAddress(written: string, values: AppValues): Result<HttpAddress, string> {
  const parts = partsOf(written);
  if (parts === null) return { ok: false, reason: addressRule };
  const [port, path] = [renderTemplate(parts.port, values), renderTemplate(parts.path, values)];
  if (!port.ok) return { ok: false, reason: `cannot be filled in: ${port.reason.message}` };
  if (!path.ok) return { ok: false, reason: `cannot be filled in: ${path.reason.message}` };
  if (!isPort(port.value.text)) return { ok: false, reason: portRule };
  const encoded = path.value.text.replace(/[^!-~]|#/gu, encodeURIComponent).replace(/^\/*/, '/');
  return { ok: true, value: { ...parts, port: Number(port.value.text), path: encoded } };
}

function partsOf(written: string) {
  const [, scheme = '', host, port, path = '/'] = addressPattern.exec(written) ?? [];
  if (host === undefined || !URL.canParse(`http://${host}`)) return null;
  const isSecure = scheme.toLowerCase() === 'https';
  return {
    isSecure,
    host: host.replace(/^\[|\]$/g, ''),
    port: port ?? (isSecure ? '443' : '80'),
    // A fragment is not sent.
    path: path.replace(/#[^{}]*$/, ''),
  };
}

export function isPort(text: string): boolean {
  return /^\d{1,5}$/.test(text) && Number(text) >= 1 && Number(text) <= 65_535;
}
