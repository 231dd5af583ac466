/** Finds the statecharts in the files, so that none can be forgotten in a list. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { type AnyStateMachine, StateMachine } from 'xstate';

export const root = join(import.meta.dirname, '../..');

export async function allCharts(): Promise<readonly AnyStateMachine[]> {
  const exported = await exportsOf([...filesIn('machines', '.ts'), ...filesIn('src', '-machine.ts')]);
  return [...new Set(exported.flatMap(([, value]) => (value instanceof StateMachine ? [value] : [])))];
}

export function filesIn(folder: string, ending: string): readonly string[] {
  const paths = readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' });
  return paths.filter((path) => path.endsWith(ending)).map((path) => join(root, folder, path));
}

export async function exportsOf(paths: readonly string[]): Promise<readonly [string, unknown][]> {
  return (await Promise.all(paths.map((path) => import(path)))).flatMap((module) => Object.entries(module));
}
