/**
 * The timeline of the machines view, tested without a browser: which entries it keeps, the state at a moment,
 * and filters.
 */
import { describe, expect, it } from 'vitest';
import type { ActorRecord, MachineRecord, ShownEvent } from '../../src/inspector/contract.ts';
import { withMarks } from '../../src/inspector/web/data/convergence.ts';
import { activePaths, Timeline, valueText } from '../../src/inspector/web/data/timeline.ts';
import { columnsOfLifelines } from '../../src/inspector/web/machines/columns.ts';
import { toJsonLines, toMermaid } from '../../src/inspector/web/machines/export.ts';
import { subjectOf } from '../../src/inspector/web/machines/meanings.ts';
import { readTrace } from '../../src/inspector/web/machines/read-trace.ts';
import { openFilter, SequenceRows } from '../../src/inspector/web/machines/sequence-model.ts';

const unfolded = { ...openFilter, folded: [] };
const fp = 'ab'.repeat(32);
const supervisor: ActorRecord = {
  id: 's',
  name: 'supervisor',
  parent: null,
  machine: 'supervisor',
  peer: null,
  value: 'outside',
};
const peer: ActorRecord = {
  id: 'p',
  name: 'peer.q1',
  parent: 's',
  machine: 'peer',
  peer: { fingerprint: fp, direction: 'inbound' },
  value: 'greeting',
};
const wire: ActorRecord = { ...peer, id: 'w', name: 'wire', parent: 'p', machine: null, value: null };
const helper: ActorRecord = { ...wire, id: 'h', name: 'verify', peer: null };

function event(at: number, from: string | null, to: string, type: string): MachineRecord {
  return { kind: 'event', at, from, to, event: { type } };
}

function step(at: number, actor: string, value: string, to: readonly string[] = [value]): MachineRecord {
  return {
    kind: 'step',
    at,
    actor,
    event: 'e',
    value,
    transitions: [{ from: '', event: 'e', index: 0, to }],
  };
}

function grown(): Timeline {
  const timeline = new Timeline('test', true);
  timeline.setActors([supervisor, peer, wire, helper]);
  timeline.add([
    event(1, 'w', 'p', 'hello'),
    step(1, 'p', 'linked'),
    event(2, 'p', 's', 'peer.greeted'),
    step(2, 's', 'leading'),
    event(3, 'h', 'p', 'done'),
    step(4, 'p', 'closed'),
  ]);
  return timeline;
}

describe('a timeline', () => {
  it('knows the state of an actor at every stored moment', () => {
    const timeline = grown();
    expect([0, 1, 3, 5].map((n) => timeline.statesAt(n).get('p')?.value)).toEqual([
      'greeting',
      'linked',
      'linked',
      'closed',
    ]);
    expect(timeline.statesAt(2).get('s')?.value).toBe('outside');
    expect(timeline.stepsOf('p', 5, 8).map(({ n }) => n)).toEqual([5, 1]);
  });

  it('shows no later actor or state at an earlier moment, and infers nothing across a gap', () => {
    const timeline = new Timeline('test', true);
    const later = { ...peer, id: 'later' };
    const records = [
      event(1, null, 's', 'tick'),
      { kind: 'gap', at: 2 },
      event(3, null, 's', 'tick'),
      step(4, 's', 'leading'),
      { kind: 'started', at: 5, actor: later },
    ] as const;
    const running = [{ ...supervisor, value: 'leading' }, { ...peer, value: 'linked' }, later];
    timeline.setActors(running, { records, actors: [] });
    const shown = (n: number) => [...timeline.statesAt(n)].map(([id, { value }]) => `${id} ${value}`);
    expect([0, 2, 3, 4].map(shown)).toEqual([
      [],
      ['s not recorded', 'p linked'],
      ['s leading', 'p linked'],
      ['s leading', 'p linked', 'later greeting'],
    ]);
  });

  it('keeps a bounded number of entries, and forgets ended actors without entries', () => {
    const timeline = new Timeline('test', true, 100);
    timeline.setActors([supervisor, peer]);
    timeline.add([{ kind: 'ended', at: 0, actor: 'p', status: 'done' }]);
    for (let at = 0; at < 3_000; at += 1) timeline.add([event(at, null, 's', 'tick')]);
    expect(timeline.entries.length).toBeLessThanOrEqual(2_100);
    expect([...timeline.actors.keys()]).toEqual(['s']);
    expect(timeline.entries.at(-1)?.n).toBe(3_000);
    expect(timeline.statesAt(2_999).get('s')?.value).toBe('outside');
  });

  it('tells what was lost', () => {
    const timeline = grown();
    timeline.add([], 12, 9);
    expect(timeline.entries.at(-1)?.record).toEqual({ kind: 'lost', at: 9, count: 12 });
  });

  it('names nested and parallel states', () => {
    const value = { member: { following: 'trusted' }, disk: 'fine' };
    expect(activePaths(value)).toEqual([
      'member',
      'member.following',
      'member.following.trusted',
      'disk',
      'disk.fine',
    ]);
    expect(valueText(value)).toBe('member.following.trusted · disk.fine');
  });
});

describe('the rows of the sequence', () => {
  it('let a wire stand for the other node, and a helper for the machine it works for', () => {
    const model = new SequenceRows(grown(), unfolded);
    model.update();
    const shown = model.rows.map(({ from, to, label }) => `${from} → ${to}: ${label}`);
    expect(shown).toEqual([
      `remote ${fp} → peer ${fp}: hello`,
      `peer ${fp} → peer ${fp}: linked`,
      `peer ${fp} → supervisor : peer.greeted`,
      'supervisor  → supervisor : leading',
      `peer ${fp} → peer ${fp}: done`,
      `peer ${fp} → peer ${fp}: closed`,
    ]);
  });

  it('pass a filter by type, actor, peer and kind, and take each entry once', () => {
    const timeline = grown();
    const through = (changed: Partial<typeof openFilter>) => {
      const model = new SequenceRows(timeline, { ...openFilter, ...changed });
      model.update();
      model.update();
      return model.rows.map(({ label }) => label);
    };
    expect(through({ text: 'GREET' })).toEqual(['peer.greeted']);
    expect(through({})).not.toContain('hello');
    expect(through({ text: 'hello' })).toEqual(['hello']);
    expect(through({ line: 'supervisor ' })).toEqual(['peer.greeted', 'leading']);
    expect(through({ peer: fp })).toEqual(['linked', 'peer.greeted', 'done', 'closed']);
    expect(through({ peer: 'cd'.repeat(32) })).toEqual([]);
  });

  it.each([
    ['version', 'tree', 'wire', 'version'],
    ['store.failed', 'applier', 'applier', 'failure'],
    ['address.failed', 'dial', 'dial', 'routine'],
    ['link.up', 'links', 'reports', 'report'],
    ['app.work', 'app', 'worker', 'app'],
    ['command.ended', 'worker', 'worker', 'routine'],
    ['health.pace', 'app', 'health', 'routine'],
    ['check.failed', 'health', 'health', 'failure'],
    ['step.answered', 'app', 'worker', 'routine'],
    ['relay.due', 'reports', 'reports', 'timer'],
    ['payload.rejected', 'applier', 'supervisor', 'failure'],
    ['xstate.error.actor.dialLoop', 'dialLoop', 'supervisor', 'failure'],
    ['store.failed', 'storeWriter', 'supervisor', 'failure'],
    ['disk.looked', 'diskWatch', 'diskWatch', 'routine'],
    ['payload.of-a-later-release', 'applier', 'supervisor', 'version'],
    ['failover.of-a-later-release', 'supervisor', 'links', 'link'],
  ])('give %s from %s to %s the subject %s', (label, from, to, subject) => {
    expect(subjectOf({ label, actors: [from, to], isOwn: from === to, isTrouble: false })).toBe(subject);
  });

  it('show the greeting of each new link, and fold its repeats', () => {
    const timeline = new Timeline('live', true);
    timeline.setActors([supervisor, peer, wire]);
    const talk = (at: number, id: string) => [
      ...['hello', 'peers'].flatMap((type) => [event(at, 'p', id, type), event(at, id, 'p', type)]),
      event(at, 's', 'p', 'peer.say'),
      event(at, 'p', 's', 'peer.hints'),
    ];
    timeline.add([...talk(1, 'w'), { kind: 'started', at: 2, actor: { ...wire, id: 'new' } }]);
    timeline.add([...talk(2, 'new'), ...talk(3, 'new')]);
    const model = new SequenceRows(timeline, openFilter);
    model.update();
    expect(model.rows.map(({ at, label }) => `${at} ${label}`)).toEqual([
      '2 hello',
      '2 hello',
      '2 peers',
      '2 peers',
    ]);
  });

  it('give a version to fifty peers one row, and the peers one column', () => {
    const timeline = new Timeline('live', true);
    const wires = Array.from({ length: 50 }, (_, index) => {
      const other = { fingerprint: String(index).padStart(64, '0'), direction: null };
      return { id: `w${index}`, name: 'wire', parent: 's', machine: null, peer: other, value: null };
    });
    timeline.setActors([supervisor, ...wires]);
    timeline.add(wires.map(({ id }) => event(1, 's', id, 'version')));
    const model = new SequenceRows(timeline, openFilter);
    model.update();
    expect(model.rows).toHaveLength(1);
    expect(toJsonLines(model.rows, model.lines).trim().split('\n')).toHaveLength(50);
    const { heads } = columnsOfLifelines([...model.lines.values()], 1_000, true);
    expect(heads.map(({ label }) => label)).toEqual(['supervisor', '50 nodes']);
  });

  it('become a Mermaid diagram and JSON lines', () => {
    const model = new SequenceRows(grown(), unfolded);
    model.update();
    expect(toMermaid(model.rows.slice(0, 3), model.lines)).toBe(
      [
        'sequenceDiagram',
        '  participant a0 as abababab',
        '  participant a1 as peer abababab',
        '  participant a2 as supervisor',
        '  a0->>a1: hello',
        '  Note over a1: linked',
        '  a1->>a2: peer.greeted',
        '',
      ].join('\n'),
    );
    const line = { ...event(1, 'w', 'p', 'hello'), from_name: 'abababab', to_name: 'peer abababab' };
    expect(toJsonLines(model.rows.slice(0, 1), model.lines)).toBe(`${JSON.stringify(line)}\n`);
  });
});

describe('a page that opens late', () => {
  const app: ActorRecord = { ...supervisor, id: 'a', name: 'app.till', parent: 's', machine: 'app' };
  const worker: ActorRecord = { ...app, id: 'k', name: 'worker', parent: 'a', machine: 'worker' };
  const dialLoop: ActorRecord = { ...app, id: 'd', name: 'dialLoop', machine: 'dialLoop' };
  const told = (from: string, shown: ShownEvent): MachineRecord => ({
    kind: 'event',
    at: 1,
    from,
    to: 's',
    event: shown,
  });
  const rowsOf = (timeline: Timeline) => {
    const model = new SequenceRows(timeline, openFilter);
    model.update();
    return { labels: model.rows.map(({ label }) => label), failures: model.counts.get('failure') ?? 0 };
  };

  it('names the app, the cause and the actor of each failure, also of actors that have ended', () => {
    const transitions = [
      { from: '', event: 'step.proposed', index: 0, to: [] },
      { from: 'probation', event: 'probation.failed', index: 1, to: ['undoing'] },
    ];
    const records: MachineRecord[] = [
      event(1, 'a', 'k', 'verdict.reached'),
      { kind: 'step', at: 1, actor: 'a', event: 'step.proposed', value: 'undoing', transitions },
      { kind: 'ended', at: 1, actor: 'd', status: 'error' },
      told('d', { type: 'xstate.error.actor.dialLoop', error_class: 'TypeError' }),
      told('s', { type: 'payload.rejected', reason: { other: 'seq_jump' } }),
      told('s', { type: 'publish.refused', refusal: { code: 'too_large' } }),
    ];
    const timeline = new Timeline('live', true);
    timeline.setActors([supervisor], { records, actors: [app, worker, dialLoop] });
    expect(rowsOf(timeline)).toEqual({
      labels: [
        'till: verdict.reached',
        'till: undoing (probation.failed)',
        'dialLoop failed (TypeError): see the log',
        'payload.rejected (seq_jump)',
        'publish.refused (too_large)',
      ],
      failures: 4,
    });
  });

  const took = (actor: string, heard: string, value: string, cause = heard): MachineRecord => {
    const transitions = [{ from: '', event: cause, index: 0, to: [value] }];
    return { kind: 'step', at: 1, actor, event: heard, value, transitions };
  };
  const applier: ActorRecord = { ...dialLoop, id: 'r', name: 'applier', machine: 'applier' };

  it.each([
    [
      'a refused version',
      [
        took('r', 'candidate.verified', 'refusing'),
        took('r', 'kept', 'idle'),
        told('r', { type: 'payload.rejected' }),
        took('s', 'payload.rejected', 'following'),
        told('s', { type: 'payload.refused' }),
        took('p', 'candidate.judged', 'closing'),
        told('p', { type: 'abort' }),
      ],
    ],
    [
      'a full disk',
      [
        told('r', { type: 'store.failed' }),
        took('r', 'store.failed', 'degraded'),
        told('r', { type: 'store.degraded' }),
      ],
    ],
    [
      'an undo',
      [
        took('a', 'step.proposed', 'undoing', 'probation.failed'),
        took('a', 'step.proposed', 'undone', 'probation.passed'),
      ],
    ],
    ['a failed change without an undo', [took('a', 'step.proposed', 'settled', 'change.failed')]],
    [
      'an error that ends the parent too',
      [event(1, 'k', 'a', 'xstate.error.actor.worker'), told('a', { type: 'xstate.error.actor.app.till' })],
    ],
  ])('counts %s as one failure, each time', (_what, once) => {
    const timeline = new Timeline('live', true);
    timeline.setActors([supervisor, applier, peer, app, worker], { records: once, actors: [] });
    expect(rowsOf(timeline).failures).toBe(1);
    timeline.add([took('r', 'candidate', 'verifying'), ...once]);
    expect(rowsOf(timeline).failures).toBe(2);
  });

  it('lists nothing twice when it comes back, and marks each gap, which is no failure', () => {
    const timeline = new Timeline('live', true);
    const open = (...times: readonly (number | 'gap')[]) => {
      const records = times.map((at) =>
        at === 'gap' ? ({ kind: 'gap', at: 3 } as const) : event(at, null, 's', `at ${at}`),
      );
      timeline.setActors([supervisor], { records, actors: [] });
    };
    open(1, 'gap', 3);
    open(1, 'gap', 3, 4);
    open(9);
    const gap = expect.stringContaining('gap');
    expect(rowsOf(timeline)).toEqual({ labels: ['at 1', gap, 'at 3', 'at 4', gap, 'at 9'], failures: 0 });
  });
});

describe('a trace', () => {
  const machines = ['peer', 'applier', 'supervisor', 'dialAttempt'].map((name) => {
    return { name, transitions: [], begins: {} };
  });

  it('becomes lines between nodes, and states of actors', () => {
    const text = [
      '{"format":"grove-trace/1","nodes":2}',
      '{"at":1,"node":"n0","event":"started","detail":""}',
      '{"at":2,"node":"n0","event":"state","actor":"supervisor","detail":"xstate.init","before":"","after":"outside","from":"supervisor"}',
      '{"at":3,"node":"n0","event":"sent","peer":"n1","detail":"version seq=2 bytes=9"}',
      '{"at":4,"node":"n1","event":"received","peer":"n0","detail":"version seq=2 bytes=9"}',
      '{"at":5,"node":"n0","event":"state","actor":"supervisor","detail":"join","before":"outside","after":"member.following + disk"}',
    ].join('\n');
    const { timeline, nodes, lines, skipped } = readTrace(text, 'a', machines);
    expect({ nodes, lines, skipped }).toEqual({ nodes: ['n0', 'n1'], lines: 5, skipped: 0 });
    expect(timeline.statesAt(timeline.lastN()).get('n0/supervisor')?.value).toEqual({
      member: 'following',
      disk: '',
    });
    const model = new SequenceRows(timeline, openFilter);
    model.update();
    expect(model.rows.map(({ from, to, label }) => `${from} → ${to}: ${label}`)).toEqual([
      'n0 → n0: started',
      'n0 supervisor → n0 supervisor: starts',
      'n0 supervisor → n0 supervisor: xstate.init',
      'n0 supervisor → n0 supervisor: outside',
      'n0 → n1: version',
      'n0 → n1: version arrives',
      'outside → n0 supervisor: join',
      'n0 supervisor → n0 supervisor: member.following · disk',
    ]);
  });

  it.each([
    { event: 'state', actor: 'peer.o2(n1)', detail: 'xstate.init', after: 'greeting' },
    { event: 'peer-disconnected', detail: 'fp=n1 reason=idle' },
    { event: 'started', detail: 'start 2' },
  ])('shows a new greeting after $event $detail', (between) => {
    const hello = { event: 'sent', peer: 'n1', detail: 'hello seq=1' };
    const lines = [hello, hello, between, hello, hello].map((line, at) =>
      JSON.stringify({ at, node: 'n0', ...line }),
    );
    const model = new SequenceRows(readTrace(lines.join('\n'), 'a', machines).timeline, openFilter);
    model.update();
    expect(model.rows.filter(({ label }) => label === 'hello').map(({ at }) => at)).toEqual([0, 3]);
  });

  it('shows what the plan of the simulation does', () => {
    const { timeline } = readTrace(
      '{"at":1,"node":"world","event":"break-links","detail":""}',
      'a',
      machines,
    );
    const model = new SequenceRows(timeline, openFilter);
    model.update();
    expect(model.rows.map(({ label }) => label)).toEqual(['break-links']);
  });

  it('counts a refusal once, and marks crashes and partitions', () => {
    const lines = [
      { node: 'n0', event: 'payload-rejected', detail: 'peer_fp=n1 reason=signature_invalid' },
      { node: 'n0', event: 'sent', peer: 'n1', detail: 'abort "signature_invalid"' },
      {
        node: 'n1',
        event: 'state',
        actor: 'peer.o1(n0)',
        detail: 'abort',
        before: 'linked',
        after: 'closing',
        from: 'wire',
      },
      { node: 'world', event: 'partition', detail: 'parts=[[0]]' },
      { node: 'n1', event: 'crashed', detail: '' },
    ].map((line, at) => JSON.stringify({ at, ...line }));
    const model = new SequenceRows(readTrace(lines.join('\n'), 'a', machines).timeline, openFilter);
    model.update();
    const failures = model.rows.filter(({ subject }) => subject === 'failure').map(({ label }) => label);
    expect(failures).toEqual(['abort', 'abort', 'partition parts=[[0]]', 'crashed']);
    expect(model.counts.get('failure')).toBe(3);
  });

  it('counts a power cut as one failure, and a clean stop as none', () => {
    const lines = [
      { at: 1, node: 'world', event: 'stop', detail: 'node=1' },
      {
        at: 1,
        node: 'n1',
        event: 'state',
        actor: 'supervisor',
        detail: 'links.closed',
        before: 'stopping.closing',
        after: 'stopped',
      },
      { at: 1, node: 'n1', event: 'stopped', detail: '' },
      { at: 2, node: 'world', event: 'power-cut', detail: 'nodes=[0]' },
      { at: 2, node: 'n0', event: 'crashed', detail: '' },
    ].map((line) => JSON.stringify(line));
    const model = new SequenceRows(readTrace(lines.join('\n'), 'a', machines).timeline, openFilter);
    model.update();
    expect(model.counts.get('failure')).toBe(1);
  });

  it('reads a trace file with unknown lines in it', () => {
    const text = [
      '{"at":5,"node":3,"actor":"supervisor/peer.q1","event":"hello","before":"greeting","after":{"linked":"steady"}}',
      '',
      '[]',
      '{"at":"2026-01-01T00:00:00Z","actor":"applier","event":{"type":"candidate"},"after":{"value":"idle","context":{"a":1}}}',
      '{"actor":1}',
      'null',
    ].join('\n');
    const { timeline, nodes, lines, skipped } = readTrace(text, 'a', machines);
    expect({ nodes, lines, skipped }).toEqual({ nodes: ['3', 'node'], lines: 5, skipped: 3 });
    expect([...timeline.actors.values()].map(({ id, machine }) => [id, machine])).toEqual([
      ['3', null],
      ['3/supervisor/peer.q1', 'peer'],
      ['node', null],
      ['node/applier', 'applier'],
    ]);
    expect(timeline.statesAt(timeline.lastN()).get('3/supervisor/peer.q1')?.value).toEqual({
      linked: 'steady',
    });
    expect(timeline.contextAt('node/applier', timeline.lastN())).toEqual({ a: 1 });
  });
});

describe('convergence', () => {
  it('counts each node once for each version, in any order, and keeps a bounded number of versions', () => {
    const once = withMarks(
      [],
      [
        { seq: 2, fingerprint: 'x', at: 30 },
        { seq: 2, fingerprint: 'me', at: 20 },
      ],
      'me',
    );
    const twice = withMarks(
      once,
      [
        { seq: 2, fingerprint: 'x', at: 99 },
        { seq: 1, fingerprint: 'x', at: 5 },
      ],
      'me',
    );
    expect(twice).toEqual([
      { seq: 1, at: null, reached: [{ fingerprint: 'x', at: 5 }] },
      { seq: 2, at: 20, reached: [{ fingerprint: 'x', at: 30 }] },
    ]);
    const many = Array.from({ length: 80 }, (_, seq) => ({ seq, fingerprint: 'x', at: seq }));
    expect(withMarks([], many, 'me').map(({ seq }) => seq)).toEqual(many.slice(-50).map(({ seq }) => seq));
  });
});
