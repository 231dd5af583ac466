/** A worker thread that plays simulation runs, one at a time. */
import { parentPort } from 'node:worker_threads';
import { isError } from '../../node/protocol/index.ts';
import type { Job, JobAnswer } from './job.ts';
import { runJob } from './run-job.ts';

const port = parentPort;
if (port === null) throw new Error('this file is a thread of grove-sim, not a program');

const answer = (message: JobAnswer) => port.postMessage(message);

port.on('message', (job: Job) => {
  try {
    answer(runJob(job, answer));
  } catch (error) {
    answer({
      kind: 'broken',
      message: isError(error) ? (error.stack ?? error.message) : String(error),
    });
  }
});
