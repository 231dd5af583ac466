/** The charts that the build laid out, fetched once and only when a view shows them. */
import { signal } from '@preact/signals';
import type { PageChart } from '../../charts/index.ts';
import { fetchJson } from './request.ts';

export const charts = signal<readonly PageChart[]>([]);
export const chartsProblem = signal<string | null>(null);

let loading: Promise<void> | null = null;

export function loadCharts(): Promise<void> {
  loading ??= fetchJson<readonly PageChart[]>('/charts.json').then((answer) => {
    if (answer.ok) charts.value = answer.value;
    else {
      chartsProblem.value = answer.refusal.message;
      loading = null;
    }
  });
  return loading;
}
