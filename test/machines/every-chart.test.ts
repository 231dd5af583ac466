/** A new statechart needs a model and a drawing. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInspector } from '@statelyai/inspect';
import { expect, it } from 'vitest';
import type { AnyStateMachine } from 'xstate';
import { readMachines } from '../../scripts/draw-machines.mjs';
import { allCharts, exportsOf, filesIn, root } from './all-charts.ts';

/** The charts without a model of their own, and what tests them. */
const withoutModel = {
  links: 'the model of the supervisor runs both charts together',
  files: 'whole nodes in test/deploy/files/actors',
  fetch: 'whole nodes in test/deploy/files/actors',
};

const chartIds = async () => (await allCharts()).map(({ id }) => id);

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

it("Stately's inspector gets every chart whole at its default depth", async () => {
  const cutOff: string[] = [];
  const inspector = createInspector({
    send: (event) => {
      if (event.type === '@xstate.actor' && /"\[(Object|Array)\]"/.test(event.definition ?? ''))
        cutOff.push(event.name);
    },
  });
  for (const logic of await allCharts()) inspector.actor({ logic, sessionId: logic.id } as never);
  expect(cutOff).toEqual([]);
});
