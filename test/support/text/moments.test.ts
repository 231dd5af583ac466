/** Dates and times in the form that people use. */
import { expect, it } from 'vitest';
import { isTimeZone, momentText, spanText } from '../../../src/support/text/index.ts';

const now = Date.UTC(2026, 4, 7, 12, 0, 0);
const hour = 3_600_000;

it('a time is shown as hours and minutes today, with its weekday in the last week, and with its date before that', () => {
  const times = [now - hour, now - 13 * hour, now - 10 * 24 * hour].map((at) => momentText(at, now, 'UTC'));
  expect(times).toEqual(['11:00', 'Wednesday 23:00', '27 April 12:00']);
});

it('a moment is written in the time zone of whoever reads it', () => {
  expect(momentText(now, now, 'Pacific/Auckland')).toBe('00:00');
  expect([isTimeZone('Pacific/Auckland'), isTimeZone('Middle/Earth')]).toEqual([true, false]);
});

it('a span is written in its largest unit', () => {
  expect([20_000, 150_000, 3 * hour, 80 * hour].map((ms) => spanText(ms))).toEqual([
    'less than a minute',
    '2 min',
    '3 h',
    '3 days',
  ]);
});

it.each([
  [0, '0 s'],
  [250, '250 ms'],
  [1_540, '1.5 s'],
  [59_999, '59 s'],
  [150_000, '2 min 30 s'],
  [3 * hour + 59_000, '3 h'],
  [80 * hour, '3 days 8 h'],
])('a fine span of %d ms is written as %s', (ms, text) => {
  expect(spanText(ms, 'fine')).toBe(text);
});
