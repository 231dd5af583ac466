/** Relative times, updated by one timer for the whole page. */

import { signal } from '@preact/signals';
import { spanText } from '../../../support/text/index.ts';
import { clockOffset } from '../data/feed.ts';

const second = 1_000;
const minute = 60 * second;

/** The server's time, moved on every few seconds: often enough for `a minute ago`. */
export const now = signal(Date.now());
setInterval(() => {
  now.value = serverNow();
}, 5_000);

export function serverNow(): number {
  return Date.now() + clockOffset.value;
}

/** Less than this is no moment of our time, but counted from the beginning of a simulated world. */
const epochMsMin = 1e11;

/** `13:04:05.123`; `12.345 s` in a simulation. */
export function clockText(at: number): string {
  if (at < epochMsMin) return `${(at / second).toFixed(3)} s`;
  const date = new Date(at);
  const two = (value: number) => String(value).padStart(2, '0');
  const ms = String(Math.floor(date.getMilliseconds())).padStart(3, '0');
  return `${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())}.${ms}`;
}

/** With 24 hours in every locale, like the times in the node's sentences. */
export function dateText(at: number): string {
  return new Date(at).toLocaleString([], { hourCycle: 'h23' });
}

export function Ago({ time }: { readonly time: string | null }) {
  if (time === null) return <span class="faint">never</span>;
  const at = Date.parse(time);
  const ms = Math.max(0, now.value - at);
  return (
    <time dateTime={time} title={dateText(at)}>
      {ms < 10 * second ? 'just now' : `${spanText(ms, ms < minute ? 'fine' : 'rough')} ago`}
    </time>
  );
}

/** A time such as `19:35`. A time of another day has its date. */
export function localMomentText(time: string, today = new Date()): string {
  const at = new Date(time);
  const clock = clockText(at.getTime()).slice(0, 5);
  if (at.toDateString() === today.toDateString()) return clock;
  const year = at.getFullYear() === today.getFullYear() ? undefined : 'numeric';
  return `${at.toLocaleDateString([], { day: 'numeric', month: 'short', year })}, ${clock}`;
}

/** The age of data that could not be refreshed. `since` is by this page's clock. */
export function Age({ since }: { readonly since: number }) {
  const ms = Math.max(now.value, serverNow()) - clockOffset.value - since;
  return (
    <>
      This is the state at {clockText(since).slice(0, 8)}
      {/* A screen reader would read every new age aloud. */}
      <span aria-live="off">, {spanText(Math.floor(ms / second) * second, 'fine')} ago</span>.
    </>
  );
}
