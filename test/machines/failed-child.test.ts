/** What the log learns of an actor's error. */
import { expect, it } from 'vitest';
import { actorFailure } from '../../machines/index.ts';
import { holdsSecrets } from '../../machines/supervisor/supervisor-children.ts';
import { following } from './supervisor/supervisor-cases.ts';

const secret = 'hunter2';
const likeFrames = `cannot read\n    at ${secret} (/etc/${secret}:1:2)\n${secret}`;

function withAppendedCause(): Error {
  const error = new Error('wrapped');
  return Object.assign(error, { stack: `${error.stack}\nCaused by: ${new Error(likeFrames).stack}` });
}

// g[verify membership.failure-logged]
it.each([
  ['a message', new TypeError(secret), 'TypeError'],
  ['lines of a message that look like frames', new Error(likeFrames), 'Error'],
  ['a cause', new RangeError('', { cause: new Error(secret) }), 'RangeError'],
  ['a cause that was appended to the stack', withAppendedCause(), 'Error'],
  ['a name', Object.assign(new SyntaxError('x'), { name: secret }), 'SyntaxError'],
])(
  'keeps the class and the frames of the publisher’s error, without a secret in %s',
  (_where, thrown, error) => {
    const failure = actorFailure('publisher', thrown, true);
    expect(failure).toMatchObject({ error, stack: { 0: expect.stringContaining('failed-child.test.ts') } });
    expect(JSON.stringify(failure)).not.toContain(secret);
  },
);

it('keeps no stack frames if the message was changed after the stack was taken', () => {
  const thrown = new Error(likeFrames);
  expect(thrown.stack).toContain(secret);
  thrown.message = 'replaced';
  expect(actorFailure('publisher', thrown, true)).toEqual({ actor: 'publisher', error: 'Error', stack: [] });
});

it('keeps only the type of a string that a holder of secrets has thrown', () => {
  expect(actorFailure('app.web', secret, true)).toEqual({ actor: 'app.web', error: 'string', stack: [] });
});

it.each(['publisher', 'apps', 'diagnoses', 'probes'])('knows that %s holds secrets', (name) => {
  expect(holdsSecrets(following.context, name)).toBe(true);
});

it('describes a thrown object that has no text', () => {
  expect(actorFailure('tree', Object.create(null))).toEqual({ actor: 'tree', error: 'object', stack: [] });
});
