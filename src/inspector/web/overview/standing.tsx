/** The verdict at the top of the overview, and the members that need an operator, each with its next step. */

import type { GroveStanding, MemberRow, RolloutSentence } from '../../contract.ts';
import { Revert, Undo } from '../app/strip.tsx';
import { categoryTones, leaderVerdict } from '../data/verdict.ts';
import { AdviceText } from '../grove/advice.tsx';
import { CategoryBar, Counts } from '../parts/counts.tsx';
import { MemberLink } from '../parts/member-link.tsx';
import { capitalised } from '../parts/sentence.tsx';
import { Failure } from './failure.tsx';

const moodTones = { good: 'good', working: 'busy', bad: 'bad' } as const;

export function Standing({ standing }: { readonly standing: GroveStanding }) {
  const { sentences, brief, counts, named, is_complete } = standing;
  const [first, ...rest] = brief?.sentences ?? sentences;
  if (first === undefined) return null;
  const tone = is_complete ? leaderVerdict(standing).tone : moodTones[first.mood];
  return (
    <section class={`card standing ${tone}`} aria-label="How the grove stands">
      <p class="standing-first" role="status">
        {/* The counts below say the rest, and a heading that grew would move everything. */}
        {first.heading ?? first.text}
      </p>
      {first.next !== null && (
        <p class="next">
          <AdviceText text={capitalised(first.next)} actions={first.actions} />
        </p>
      )}
      {is_complete && (
        <>
          <CategoryBar counts={counts} />
          <p>
            <Counts counts={counts} />
          </p>
        </>
      )}
      {(brief !== undefined || rest.length > 0) && (
        <ul>
          {brief?.failures.map((failure) => (
            <Failure
              key={[failure.app, failure.members[0]?.fingerprint].join()}
              failure={failure}
              hasDetails={is_complete}
            />
          ))}
          {rest.map((line) => (
            <Line
              key={line.fingerprint ?? line.text}
              line={line}
              member={named.find(({ fingerprint }) => fingerprint === line.fingerprint)}
            />
          ))}
        </ul>
      )}
    </section>
  );
}

interface LineProps {
  readonly line: RolloutSentence;
  readonly member: MemberRow | undefined;
}

/** What has to be typed on the member's own machine is left to its row in the list of members. */
function Line({ line: { text, next, actions = [], mood }, member }: LineProps) {
  const isAdvised = actions.every(({ on }) => on === 'here');
  const causeSeq = member?.stand === 'undid' || member?.stand === 'failing' ? member.cause_seq : null;
  return (
    <li class={member === undefined ? moodTones[mood] : categoryTones[member.stand]}>
      <p>
        {member !== undefined && <MemberLink member={member} find={member.fingerprint.slice(0, 12)} />}
        {member === undefined ? text : `${member.text_form === 'deed' ? '' : ':'} ${member.text}.`}
      </p>
      {next !== null && isAdvised && (
        <p class="next">
          <AdviceText text={capitalised(next)} actions={actions} member={member} />
        </p>
      )}
      {causeSeq != null &&
        !isAdvised &&
        (member?.way_back ? <Revert steps={member.way_back} /> : <Undo target={{ seq: causeSeq }} />)}
    </li>
  );
}
