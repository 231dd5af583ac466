/** Messages about finished actions, shown at the bottom of the page and announced to screen readers. */
import { signal } from '@preact/signals';
import type { Action } from '../../../node/protocol/index.ts';
import { AdviceText } from '../grove/advice.tsx';
import { useHeight } from '../parts/height.ts';
import { Icon } from '../parts/icon.tsx';
import { opened, WithCommands } from '../parts/sentence.tsx';

/** A remark below a result. `isWarning`: it asks for the operator's action. */
export interface NoticeNote {
  readonly text: string;
  readonly actions?: readonly Action[] | undefined;
  readonly isWarning?: boolean;
}

interface Notice {
  readonly id: number;
  readonly text: string;
  readonly tone: 'done' | 'bad';
  readonly notes: readonly NoticeNote[];
}

/** Notices stay in proportion to their length, so that a long warning can be read. */
const shownMsMin = 6_000;
const shownMsPerCharacter = 80;
/** Of the notices that go by themselves, and of those with notes, which stay until they are dismissed. */
const passingMax = 3;
const stayingMax = 100;
const notices = signal<readonly Notice[]>([]);
let last = 0;

/** Returns the id with which `dismissNotice` takes the message back. */
export function notify(
  text: string,
  tone: Notice['tone'] = 'done',
  notes: readonly NoticeNote[] = [],
): number {
  last += 1;
  const id = last;
  const all = [...notices.value, { id, text, tone, notes }];
  const pushedOut = [
    ...all.filter((notice) => notice.notes.length === 0).slice(0, -passingMax),
    ...all.filter((notice) => notice.notes.length > 0).slice(0, -stayingMax),
  ];
  notices.value = all.filter((notice) => !pushedOut.includes(notice));
  setTimeout(
    () => {
      notices.value = notices.value.filter((notice) => notice.id !== id || notice.notes.length > 0);
    },
    Math.max(shownMsMin, text.length * shownMsPerCharacter),
  );
  return id;
}

/** Puts the notes below the result of which `tell` notifies. */
export function notifyWithNotes(notes: readonly NoticeNote[], tell: () => void): void {
  const before = last;
  tell();
  if (notes.length === 0) return;
  if (last === before) notify('Done.');
  notices.value = notices.value.map((notice) =>
    notice.id === last ? { ...notice, notes: [...notes, ...notice.notes] } : notice,
  );
}

export function dismissNotice(id: number): void {
  notices.value = notices.value.filter((notice) => notice.id !== id);
}

/** The newest comes first, so that it is in sight when the list scrolls. */
export function NoticeList() {
  return (
    <div ref={useHeight<HTMLDivElement>('--notices-height')} class="notices" role="status" aria-live="polite">
      {notices.value.toReversed().map(({ id, text, tone, notes }) => (
        <div key={id} class={`notice ${tone}`}>
          <Icon name={tone === 'done' ? 'check' : 'warning'} />
          <div>
            <p>
              <WithCommands text={opened(text)} />
            </p>
            {notes.map((note) => (
              <p key={note.text} class={note.isWarning ? 'notice-note urgent' : 'notice-note'}>
                {note.isWarning && <Icon name="warning" />}{' '}
                <AdviceText text={note.text} actions={note.actions} />
              </p>
            ))}
          </div>
          <button
            type="button"
            class="plain"
            onClick={() => dismissNotice(id)}
            aria-label="Dismiss this message"
          >
            <Icon name="close" />
          </button>
        </div>
      ))}
    </div>
  );
}
