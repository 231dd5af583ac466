/**
 * Mistakes that leave out a step between an app's files and its running service. Each one changes the ports
 * of one process.
 */
import type { DeployPorts } from '../../src/deploy/actors/deploy-ports.ts';

export type MachineMistake = keyof typeof machineMistakes;

export const machineMistakes = {
  'systemd is not reloaded': (ports) => doNothingFor('reloadUnits', ports),
  'nothing is flushed': (ports) => doNothingFor('flushDisks', ports),
  'a dropped file stays': (ports) => doNothingFor('readFile', ports),

  'no restart follows on_change unless a file changed': ({ actions, clock }) => {
    const [putFile, restartUnit] = [actions.putFile.bind(actions), actions.restartUnit.bind(actions)];
    const end = {
      exitCode: 0,
      signal: null,
      timedOut: false,
      output: '',
      outputTruncated: false,
      leftBehind: false,
    };
    let hasWritten = false;
    actions.putFile = (request, done) => {
      hasWritten = true;
      return putFile(request, done);
    };
    actions.restartUnit = (request, done) => {
      const isSkipped = !hasWritten;
      hasWritten = false;
      if (!isSkipped) return restartUnit(request, done);
      const timer = clock.setTimeout(() => done({ ok: true, result: end }), 1);
      return () => clock.clearTimeout(timer);
    };
  },

  'an undo is not checked': ({ changes }) => {
    const { change, undo, confirm } = changes;
    let isUndone = false;
    changes.change = (request, handler) => {
      isUndone = false;
      return change(request, handler);
    };
    changes.undo = (request, handler) => {
      isUndone = true;
      return undo(request, handler);
    };
    changes.confirm = (request, handler) => {
      const { confirm: _probe, ...unchecked } = request.definition;
      return confirm(
        isUndone && request.step === 'probe' ? { ...request, definition: unchecked } : request,
        handler,
      );
    };
  },
} satisfies { readonly [mistake: string]: (ports: DeployPorts) => void };

/** The action succeeds without an effect. A file that is read in this way seems to be gone. */
function doNothingFor(
  action: 'reloadUnits' | 'flushDisks' | 'readFile',
  { actions, clock }: DeployPorts,
): void {
  actions[action] = (_request: unknown, done: (outcome: { ok: true; result: null }) => void) => {
    const timer = clock.setTimeout(() => done({ ok: true, result: null }), 1);
    return () => clock.clearTimeout(timer);
  };
}
