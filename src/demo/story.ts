/**
 * The steps of the demo: founding, joining and changing a grove, a trial that fails, a member that catches up
 * after it was off, and a signed app.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { exitCodes } from '../cli/index.ts';
import type { ResultOf } from '../daemon/methods/index.ts';
import { DemoError } from './demo-error.ts';
import type { Cast, DemoNode } from './demo-node.ts';
import { commandLine, type DemoReport } from './report.ts';
import { readMember, type StoryResult } from './result.ts';
import { runSignedApp } from './signed-app.ts';

type Changed = Pick<ResultOf<'/grove/params/set'>, 'seq'>;
type Invited = ResultOf<'/grove/invite'>;
type Tried = { readonly trial_status: NonNullable<ResultOf<'/grove/trial'>['trial']> };

/** Throws `DemoError` when a step fails or takes too long. */
export async function tellStory(cast: Cast, report: DemoReport, publishes: number): Promise<StoryResult> {
  const nodes = [cast.leader, cast.second, cast.third];
  await Promise.all(nodes.map((node) => node.start()));
  report.cast(nodes);
  await gather(cast, report);
  const latencies = await change(cast, report, publishes);
  await follow(cast, report);
  const trial = await tryABadChange(cast, report);
  await missAChange(cast, report);
  const signedApp = await runSignedApp(cast, report);
  const members = await Promise.all(nodes.map(readMember));
  return { publishes, latencies, members, trial, signedApp };
}

async function gather({ leader, second, third }: Cast, report: DemoReport): Promise<void> {
  report.why('The first node founds a grove and leads it: members accept only versions that it has signed.');
  await step(report, leader, ['init', '--label', leader.name], [leader]);

  report.why('The leader adds a member by its fingerprint and prints an invite, which is not secret.');
  const invited = await step<Invited>(report, leader, ['invite', second.fingerprint, second.name], [leader]);

  report.why(
    "The invite contains the leader's address, and the key whose signature the new node will accept.",
  );
  await step(report, second, ['join', inviteOf(invited)], [leader, second]);

  report.why(
    "A third node joins in the same way. It learns the second node's address and links to it as well.",
  );
  const again = ['invite', third.fingerprint, third.name];
  const alsoInvited = await step<Invited>(report, leader, again, [leader, second]);
  await step(report, third, ['join', inviteOf(alsoInvited)], [leader, second, third]);
  await third.linked([leader, second]);
}

/** Resolves with the milliseconds each of the timed changes took. */
async function change(cast: Cast, report: DemoReport, publishes: number): Promise<readonly number[]> {
  const { leader, second, third } = cast;
  const all = [leader, second, third];
  report.why('The leader publishes a change, and every node verifies the signature and stores it.');
  await step(report, leader, setGreeting('kia ora'), all);

  const latencies: number[] = [];
  for (let count = 1; count <= publishes; count += 1) {
    latencies.push((await timed(leader, setGreeting(`kia ora ${count}`), all)).ms);
  }
  report.publishes(latencies);
  return latencies;
}

/**
 * The app's command writes the value and the reason of its run to a file, and fails for a text that does not
 * fit the sign.
 */
// biome-ignore lint/suspicious/noTemplateCurlyInString: the shell fills it in
const signScript = 'echo "$REASON: ${OLD_VALUE:-nothing} -> $NEW_VALUE" >> "$0"; [ ${#NEW_VALUE} -le 20 ]';

/** On each member an app follows the param. */
async function follow({ leader, second, third }: Cast, report: DemoReport): Promise<void> {
  report.why('Each member gets an app with `follow: {text: greeting}`: it runs now and after every change.');
  const { seq } = await readMember(leader);
  for (const node of [second, third]) {
    const file = join(node.dataDir, 'sign.json');
    const command = ['/bin/sh', '-c', signScript, node.signFile];
    writeFileSync(
      file,
      JSON.stringify({
        app: 'sign',
        params: [{ name: 'text' }],
        follow: { text: 'greeting' },
        on_change: command,
        confirm: true,
      }),
    );
    await node.run(['apps', 'apply', file]);
    report.told(node, 'seedling-ctl apps apply sign.json', await node.told(seq));
  }
  // The leader plans a trial by the members' reports, which arrive a moment after their apps have run.
  await leader.askUntil(
    '/grove/apps',
    'has not heard of both apps',
    ({ apps: [sign] }) => sign?.members.filter(({ values }) => values.length > 0).length === 2,
  );
}

/** The second node's app fails with a tried value and undoes it. The third node's app never runs with it. */
async function tryABadChange(
  { leader, second, third }: Cast,
  report: DemoReport,
): Promise<StoryResult['trial']> {
  report.why(
    `A change can be tried first. This text is too long for the sign, and only ${second.name} gets it.`,
  );
  const words = [
    ...setGreeting('tēnā koutou, tēnā koutou katoa'),
    '--try-on',
    second.name,
    '--promote',
    '--wait',
  ];
  const [ofSecond, ofThird] = [second.signLines.length, third.signLines.length];
  const { trial_status: status } = await leader.run<Tried>(words, exitCodes.unfollowed);
  const trial = { state: status.state, reason: status.reason ?? '' };
  await leader.run(['rollout', '--wait']);
  if (trial.state !== 'aborted' || third.signLines.length !== ofThird)
    throw new DemoError(
      `the trial is ${trial.state}, and the app of ${third.name} wrote ${third.signLines.at(-1)}`,
    );
  report.told(leader, commandLine(['seedling-ctl', ...words]), '');
  for (const line of second.signLines.slice(ofSecond)) report.told(second, '', line);
  report.aborted(trial.reason);
  report.why(
    `${second.name} undid the change, the leader aborted the trial, and the app of ${third.name} never ran with it.`,
  );
  return trial;
}

/** The third node misses a change and gets it from the second, while the only node that can sign is off. */
async function missAChange({ leader, second, third }: Cast, report: DemoReport): Promise<void> {
  report.why(`${third.name} is switched off and misses a change. Then the leader is switched off too.`);
  await third.stop();
  const missed = await step(report, leader, setGreeting('mōrena'), [leader, second]);
  report.told(second, '', await second.told(missed.seq));
  await leader.stop();

  report.why(
    `${third.name} comes back and gets the change from ${second.name}, and verifies the leader's signature.`,
  );
  const before = performance.now();
  await third.start();
  const at = await third.applied(missed.seq);
  report.command(third, ['seedlingd'], { seq: missed.seq, reached: 2, ms: at - before });
  report.told(third, '', await third.told(missed.seq));

  await leader.start();
  // A restarted leader publishes only after members reported to it. Waiting here keeps that delay out of the
  // next step.
  await leader.linked([second, third]);
}

function setGreeting(value: string): readonly string[] {
  return ['set', 'greeting', value];
}

/** Runs one command, shows it, and resolves with the answer once `reached` have the result. */
async function step<Answer extends Changed>(
  report: DemoReport,
  node: DemoNode,
  words: readonly string[],
  reached: readonly DemoNode[],
): Promise<Answer> {
  const { answer, ms } = await timed<Answer>(node, words, reached);
  report.command(node, ['seedling-ctl', ...words], { seq: answer.seq, reached: reached.length, ms });
  return answer;
}

async function timed<Answer extends Changed>(
  node: DemoNode,
  words: readonly string[],
  reached: readonly DemoNode[],
): Promise<{ readonly answer: Answer; readonly ms: number }> {
  const before = performance.now();
  const answer = await node.run<Answer>(words);
  const arrivals = await Promise.all(reached.map((other) => other.applied(answer.seq)));
  return { answer, ms: Math.max(...arrivals) - before };
}

function inviteOf({ invite }: Invited): string {
  if (invite === null) throw new DemoError('the leader has no address for an invite');
  return invite;
}
