/**
 * With `>log 2>&1` at a terminal, a command would wait on a question that nobody sees. The output before a
 * question is its reason.
 */
import { createWriteStream } from 'node:fs';
import type { CtlIo } from './context.ts';
import type { TextSink } from './output.ts';

type Streams = Pick<CtlIo, 'stdout' | 'stderr' | 'onQuestion'>;

const unseenCharactersMax = 262_144;

/**
 * After a redirected question, the terminal gets a copy of all output that it has missed since the previous
 * one.
 */
export function copyingQuestions({ stdout, stderr }: Streams): Streams {
  let unseen = '';
  let isLastUnseen = false;
  const watched = (sink: TextSink): TextSink => ({
    isTTY: sink.isTTY,
    write: (text) => {
      isLastUnseen = sink.isTTY !== true;
      if (isLastUnseen) unseen = (unseen + text).slice(-unseenCharactersMax);
      return sink.write(text);
    },
  });
  const onQuestion = () => {
    // Without a controlling terminal the device does not open, and only the log has the question.
    if (isLastUnseen)
      createWriteStream('/dev/tty', { flags: 'r+' })
        .on('error', () => {})
        .end(unseen);
    unseen = '';
  };
  return { stdout: watched(stdout), stderr: watched(stderr), onQuestion };
}
