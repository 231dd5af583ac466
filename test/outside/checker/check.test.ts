/**
 * The checker is given a small history for each kind of breach, and for each exception that the page states.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { importsOf } from '../../tidy/imports.ts';
import { check } from './check.ts';
import { type Breach, type Exception, exceptionTable } from './findings.ts';
import { fingerprint, members, type Node, Story } from './story.ts';
import { isOlder, orderOf } from './versions.ts';

type Tell = (story: Story) => void;

const breaches: Record<Breach, Tell> = {
  'a node died by itself': (story) => {
    story.record(1, { kind: 'died', stderr: 'TypeError' });
    story.end(0);
  },
  'no rightful leader signed a version': (story) => {
    story.spread(
      { ...story.held(0), signature: '00'.repeat(64), payload: { ...story.held(0).payload, seq: 2 } },
      0,
    );
    story.end(0);
  },
  'a number has two contents': (story) => {
    story.publish(0);
    story.spread(new Story().publish(0, { groups: [] }), 1);
    story.end(0);
  },
  'a fork was not reported': (story) => {
    story.end(0, fork(story));
  },
  'a node returned to an older version': (story) => {
    const first = story.held(1);
    story.spread(story.write(0), 1);
    story.spread(first, 1);
    story.end(0);
  },
  'a change was undone without a stated cause': (story) => {
    story.write(0, { outcome: 'unknown' });
    story.publish(0, { params: [] });
    story.end(0, 'mark-1');
  },
  'a restore lost what its backup had': (story) => {
    const first = story.held(1);
    story.spread(story.write(0), 1);
    story.ask(1, { method: 'backup' });
    story.restore(1, first);
    story.end(0);
  },
  'an undone change is not named': (story) => {
    story.write(0);
    story.lead(1, 1);
    story.end(1);
  },
  'a change in force is named as undone': (story) => {
    story.write(0);
    story.end(0, 'mark-1');
  },
  'an ok was lost without a stated cause': (story) => {
    story.ask(0, { mark: 'mark-9', seq: 2 });
    story.end(0);
  },
  'an ok names the wrong version': (story) => {
    story.write(0, { seq: 3 });
    story.end(0);
  },
  'a refused change was published': (story) => {
    story.write(0, { outcome: 'refused' });
    story.end(0);
  },
  'a compare-and-set built on another version': (story) => {
    const { signature } = story.held(0);
    story.write(0);
    story.write(0, { expects: signature });
    story.end(0);
  },
  'a restored leader answered ok without a member': (story) => {
    const beganMs = story.nowMs;
    story.restore(0, story.held(0));
    story.write(0);
    story.record(0, { kind: 'restored-alone', beganMs });
    story.end(0);
  },
  'after the faults, not just the one leader answers ok': (story) => {
    story.lead(1, 1);
    story.publish(1, { members: members(1, 2) });
    story.end(1);
    story.write(0, { isLast: true });
  },
  'a member was called up to date without the version': (story) => {
    const { signature } = story.write(0);
    story.record(0, { kind: 'verdict', signature, upToDate: [fingerprint(1)], undone: [] });
    story.spread(story.held(1), 1);
    story.end(0);
  },
  'a member did not get the newest version': (story) => {
    story.end(0);
    story.spread(story.write(0), 1);
  },
  'a watcher did not get the newest values': (story) => {
    story.end(0);
    story.spread(story.write(0, {}, ['left']), 1, 2);
  },
  'params are not those of the version': (story) => {
    story.record(0, { kind: 'params', signature: story.write(0).signature, values: {} });
    story.end(0);
  },
  'a watcher got values of two versions': (story) => {
    story.write(0, {}, ['left']);
    story.watch(0, 'mark-1', null);
    story.end(0);
  },
  'a watcher returned to an older value': (story) => {
    story.write(0, {}, ['left']);
    story.write(0, {}, ['left']);
    story.watch(0, 'mark-2', 'mark-2');
    story.watch(0, 'mark-1', 'mark-1');
    story.end(0);
  },
  'a node lost its last values': (story) => {
    story.write(0, {}, ['left']);
    story.watch(0, 'mark-1', 'mark-1');
    story.watch(0, null, null);
    story.end(0);
  },
  'a revoked member got a later version': (story) => {
    story.spread(story.publish(0, { members: members(0, 1) }), 2);
    story.spread(story.write(0), 2);
    story.end(0);
  },
  'a revoked member read a later value': (story) => {
    story.publish(0, { members: members(0, 1) });
    story.write(0, {}, ['left']);
    story.watch(2, 'mark-1', 'mark-1');
    story.end(0);
  },
};

const exceptions: Record<Exception, Tell> = {
  takeover: (story) => {
    story.write(0);
    story.lead(1, 1);
    story.end(1, 'mark-1');
  },
  'a better-ranked takeover': (story) => {
    story.lead(1, 1);
    story.lead(2, 2);
    story.write(2);
    story.end(1, 'mark-1');
  },
  "a former leader's hand-over": (story) => {
    story.lead(1, 1);
    story.write(1);
    story.lead(2, 0);
    story.end(2, 'mark-1');
  },
  'a withdrawn grant': (story) => {
    story.lead(1, 1);
    story.write(1);
    story.ask(0, { method: '/grove/standby/remove' });
    story.publish(0, { issue: 2 });
    story.end(0, 'mark-1');
  },
  'a revoked leader takes the grove back': (story) => {
    story.lead(1, 1);
    story.publish(1, { members: members(1, 2) });
    story.write(1);
    story.ask(0, { method: 'take-over' });
    story.publish(0, { issue: 2 });
    story.end(0, 'mark-1');
  },
  recovery: (story) => {
    story.spread(story.write(0), 1);
    story.recover(2);
    story.end(2, 'mark-1');
  },
  fork: (story) => {
    const lost = fork(story);
    story.record(0, { kind: 'fork', seq: 2 });
    story.end(0, lost);
  },
  'a restored leader': (story) => {
    story.spread(story.write(0), 1);
    story.restore(0, story.held(2));
    story.publish(0, { seq: 3 });
    story.end(0, 'mark-1');
  },
  'a lost disk': (story) => {
    story.write(0);
    story.restore(0, story.held(1));
    story.end(0);
  },
  'a number with other content': (story) => {
    story.publish(0);
    story.restore(0, story.held(1));
    story.end(0);
  },
  'expect_seq on other content': (story) => {
    const { signature } = story.write(0);
    story.restore(0, story.held(1));
    story.publish(0);
    story.write(0, { expects: signature });
    story.end(0, 'mark-1');
  },
  'an undone removal': (story) => {
    story.ask(0, { method: 'revoke', removes: 'n2' });
    story.publish(0, { members: members(0, 1) });
    story.lead(1, 1);
    story.end(1, 'n2');
  },
  'a loss that cannot be named': (story) => {
    story.spread(story.write(0), 1);
    story.restore(0, story.held(2));
    story.spread(story.publish(0, { seq: 3 }), 1, 2);
    story.lead(2, 1);
    story.end(2);
  },
  'the leader cannot tell': (story) => {
    story.spread(story.write(0), 1);
    story.write(0);
    story.spread(story.lead(1, 1), 2);
    story.lead(2, 0);
    endUnable(story, 2);
  },
  'a misplaced parting after a restore': (story) => {
    story.record(0, { kind: 'fault', what: 'clock off by -20 s' });
    story.spread(story.write(0), 1);
    story.restore(0, story.held(2));
    story.publish(0, { seq: 3 });
    story.end(0, 'mark-1', 'mark-2');
  },
};

function endUnable(story: Story, leader: Node): void {
  story.end(leader);
  const { signature } = story.held(leader);
  story.record(leader, { kind: 'verdict', signature, upToDate: [], undone: [], cannotTell: true });
}

/** Node 1 takes over, and unsets a param that the first write has set. Node 0 then raises the issue. */
function cancelledUnset(story: Story): void {
  story.spread(story.write(0, {}, ['spare-1-0']), 1);
  story.lead(1, 1);
  story.ask(1, { removes: 'spare-1-0', mark: 'mark-9', outcome: 'unknown' });
  story.publish(1, { params: story.held(1).payload.params.filter(({ name }) => name !== 'spare-1-0') });
  story.ask(0, { method: '/grove/standby/remove' });
  story.publish(0, { issue: 2 });
}

const unstated = 'a change was undone without a stated cause';

/** Histories that look like a stated exception, and are none. */
const lookalikes: readonly (readonly [title: string, found: Breach, tell: Tell])[] = [
  [
    'a takeover that drops a write which its node held',
    unstated,
    (story) => {
      const { payload } = story.held(1);
      story.spread(story.write(0), 1);
      story.lead(1, 1, { params: payload.params });
      story.end(1, 'mark-1');
    },
  ],
  [
    'a recovery that deletes the params',
    unstated,
    (story) => {
      story.spread(story.write(0), 2);
      story.recover(2, { params: [] });
      story.end(2, 'mark-1');
    },
  ],
  [
    'a restored leader that drops a write of its backup',
    unstated,
    (story) => {
      story.spread(story.write(0), 1);
      story.restore(0, story.held(0));
      story.publish(0, { params: [] });
      story.end(0, 'mark-1');
    },
  ],
  [
    'a new issue that nobody asked for',
    unstated,
    (story) => {
      story.lead(1, 1);
      story.write(1);
      story.publish(0, { issue: 2 });
      story.end(0, 'mark-1');
    },
  ],
  [
    'a cancelled takeover whose unset is not named',
    'an undone change is not named',
    (story) => {
      cancelledUnset(story);
      story.end(0);
    },
  ],
  [
    'a leader that holds the common version, and says that it cannot tell',
    'an undone change is not named',
    (story) => {
      story.write(0);
      story.lead(1, 1);
      endUnable(story, 1);
    },
  ],
  ...['mark-2', 'n2'].map(
    (name) =>
      [
        `a takeover after which ${name} is named, although it is in force`,
        'a change in force is named as undone',
        (story: Story) => {
          story.write(0);
          story.lead(1, 1);
          story.write(1);
          story.end(1, 'mark-1', name);
        },
      ] as const,
  ),
];

/** The restored leader uses a number again, and all nodes take the winner. Returns the loser's mark. */
function fork(story: Story): string {
  const first = story.spread(story.write(0), 1);
  story.restore(0, story.held(2));
  const second = story.write(0);
  const isSecondNewer = isOlder(orderOf(first), orderOf(second));
  story.spread(isSecondNewer ? second : first, 0, 1, 2);
  return isSecondNewer ? 'mark-1' : 'mark-2';
}

function judged(tell: Tell) {
  const story = new Story();
  tell(story);
  const { breaches: found, exceptions: stated, counts } = check(story.history);
  const kinds = (findings: readonly { kind: string }[]) => [...new Set(findings.map(({ kind }) => kind))];
  return { breaches: kinds(found), exceptions: kinds(stated), counts };
}

describe('the checker', () => {
  it('finds nothing in writes, a compare-and-set and a hand-over, and counts the answers', () => {
    const found = judged((story) => {
      const { signature } = story.write(0, {}, ['left']);
      story.spread(story.write(0, { expects: signature }), 1);
      story.ask(0, { mark: 'mark-8', outcome: 'refused' });
      story.ask(0, { mark: 'mark-9', outcome: 'unknown' });
      story.lead(1, 0);
      story.end(1);
    });
    const counts = { writes: 5, ok: 3, refused: 1, unanswered: 1, terms: 2 };
    expect(found).toMatchObject({ breaches: [], exceptions: [], counts });
  });

  it.each(Object.entries(breaches))('finds that %s', (kind, tell) => {
    expect(judged(tell).breaches).toEqual([kind]);
  });

  it('finds a leader that nobody asked to lead', () => {
    const { breaches: found } = judged((story) => {
      story.publish(1);
      story.end(1);
    });
    expect(found).toContain('no rightful leader signed a version');
  });

  it.each([
    [
      'two hand-overs',
      (story: Story) => {
        const [one, two] = [story.lead(1, 0), story.lead(2, 0)];
        const [loser, winner] = isOlder(orderOf(one), orderOf(two)) ? ([1, 2] as const) : ([2, 1] as const);
        story.write(loser);
        story.end(winner, 'mark-1');
      },
    ],
    [
      'one hand-over',
      (story: Story) => {
        story.write(0);
        story.lead(1, 0);
        story.end(1, 'mark-1');
      },
    ],
  ])('excuses no ok that was lost by %s, even if it is named', (_cause, tell) => {
    expect(judged(tell).breaches).toContain('an ok was lost without a stated cause');
  });

  it.each(lookalikes)('does not excuse %s', (_title, found, tell) => {
    expect(judged(tell).breaches).toContain(found);
  });

  it('is content with a lost unset that is named', () => {
    const { breaches: found } = judged((story) => {
      cancelledUnset(story);
      story.end(0, 'spare-1-0');
    });
    expect(found).toEqual([]);
  });

  it.each(Object.entries(exceptions))('counts the exception "%s", and finds no breach', (kind, tell) => {
    expect(judged(tell)).toMatchObject({ breaches: [], exceptions: expect.arrayContaining([kind]) });
  });

  it.each([
    ['had', [2], ['an undone change is not named']],
    ['never had', [], []],
  ] as const)(
    'judges an unnamed loss before a recovery by a leader that %s its number',
    (_had, readers, found) => {
      const { breaches: kinds } = judged((story) => {
        story.lead(1, 1);
        story.write(1);
        story.publish(0);
        story.spread(story.publish(0), ...readers);
        story.spread(story.publish(0), 2);
        story.recover(2);
        story.end(2);
      });
      expect(kinds).toEqual(found);
    },
  );

  it('wants no removal named that the lost side has itself taken back', () => {
    const { breaches: found } = judged((story) => {
      story.ask(0, { method: 'revoke', removes: 'n2' });
      story.publish(0, { members: members(0, 1) });
      story.publish(0, { members: [...members(0, 1), { fp: fingerprint(2), label: 'n2-again' }] });
      story.lead(1, 1);
      story.end(1);
    });
    expect(found).toEqual([]);
  });

  it('wants a lost ok named although nobody read its version', () => {
    const { breaches: found } = judged((story) => {
      story.ask(0, { mark: 'mark-9', seq: 2 });
      story.lead(1, 1);
      story.end(1);
    });
    expect(found).toEqual(['an undone change is not named']);
  });

  it('excuses only what docs/guarantees.md states', () => {
    const page = readFileSync(new URL('../../../docs/guarantees.md', import.meta.url), 'utf8');
    expect(Object.values(exceptionTable).filter((words) => !page.includes(words))).toEqual([]);
  });

  it('imports nothing of the product', () => {
    const own = readdirSync(new URL('.', import.meta.url)).filter((name) => !name.endsWith('.test.ts'));
    const imported = [...own, '../history.ts'].flatMap((name) =>
      importsOf(name, readFileSync(new URL(name, import.meta.url), 'utf8')).map(({ specifier }) => specifier),
    );
    expect(imported.filter((name) => !/^(node:|\.\/[\w-]+\.ts$|\.\.\/history\.ts$)/.test(name))).toEqual([]);
  });
});
