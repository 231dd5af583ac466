/** A new statechart needs a model and a drawing. The charts are found in the files, so none can be forgotten in a list. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { type AnyStateMachine, StateMachine } from 'xstate';
import { readMachines } from '../../scripts/draw-machines.mjs';

const root = fileURLToPath(new URL('../..', import.meta.url));

/** The charts without a model of their own, and what tests them. */
const withoutModel = {
  links: 'the model of the supervisor runs both charts together',
  files: 'whole nodes in test/deploy/files/actors',
  fetch: 'whole nodes in test/deploy/files/actors',
};

function filesIn(folder: string, ending: string): readonly string[] {
  const paths = readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' });
  return paths.filter((path) => path.endsWith(ending)).map((path) => join(root, folder, path));
}

async function exportsOf(paths: readonly string[]): Promise<readonly [string, unknown][]> {
  return (await Promise.all(paths.map((path) => import(path)))).flatMap((module) => Object.entries(module));
}

async function chartIds(): Promise<readonly string[]> {
  const exported = await exportsOf([...filesIn('machines', '.ts'), ...filesIn('src', '-machine.ts')]);
  return [...new Set(exported.flatMap(([, value]) => (value instanceof StateMachine ? [value.id] : [])))];
}

it('every chart has a model that a test checks, except the listed ones', async () => {
  const tests = filesIn('test/models', '.test.ts').map((path) => readFileSync(path, 'utf8'));
  const models = await exportsOf(filesIn('test/models', '-model.ts'));
  const modelled = models
    .filter(([name]) => tests.some((text) => text.includes(`checkModel(${name}`)))
    // The model of the supervisor is called `supervisor and links`.
    .map(([, model]) => (model as { machine: AnyStateMachine }).machine.id.split(' ')[0]);
  const missing = (await chartIds()).filter((id) => !modelled.includes(id));
  expect(missing.toSorted(), 'add a model to test/models').toEqual(Object.keys(withoutModel).toSorted());
});

it('every chart is drawn in docs/machines.md and on the page', async () => {
  const drawn = await readMachines(root, (file) => import(join(root, `${file}.ts`)));
  const missing = (await chartIds()).filter((id) => !drawn.some(({ machine }) => machine.id === id));
  expect(missing, 'end the name of the chart’s export in Machine').toEqual([]);
});
