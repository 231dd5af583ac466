/** A fake for the apps of a node: it records requests and returns a preset answer. */

import type { AppAsk, AppDefinition } from '../../src/apps/rules/app-types.ts';
import type {
  AppDifferenceView,
  AppPreviewView,
  AppSummary,
  AppsControl,
  AppView,
  MappingView,
  OverwrittenView,
} from '../../src/operator/app-control.ts';
import type { Json, Refusal, RequestActor, Verdict } from '../../src/protocol/types.ts';

type Outcome = Verdict<{ readonly [key: string]: Json }, Refusal>;

export class MemoryApps implements AppsControl {
  readonly asked: { readonly app: string; readonly ask: AppAsk; readonly actor: RequestActor }[] = [];
  /** The answer to the next requests. */
  answer: Outcome = { ok: true, value: {} };
  summaries: AppSummary[] = [];
  views: AppView[] = [];
  bound: Verdict<readonly MappingView[], Refusal> = { ok: true, value: [] };

  list(): readonly AppSummary[] {
    return this.summaries;
  }

  show(app: string): Verdict<AppView, Refusal> {
    const view = this.views.find(({ definition }) => definition.name === app);
    if (view !== undefined) return { ok: true, value: view };
    return { ok: false, reason: { code: 'not_found', message: `there is no app ${app}` } };
  }

  mappings(): Verdict<readonly MappingView[], Refusal> {
    return this.bound;
  }

  /** What questions are answered with. */
  difference: AppDifferenceView = { app: 'web', files: [], runs: [] };

  async diff(): Promise<Verdict<AppDifferenceView, Refusal>> {
    return { ok: true, value: this.difference };
  }

  async preview({ name }: AppDefinition): Promise<Verdict<AppPreviewView, Refusal>> {
    const nothing = { changed: [], dropped: [], mapped: [], unmapped: [] };
    return { ok: true, value: { ...this.difference, app: name, created: true, ...nothing } };
  }

  async overwritten(): Promise<Verdict<readonly OverwrittenView[], Refusal>> {
    return { ok: true, value: [] };
  }

  async overwrittenText(_app: string, name: string): Promise<Verdict<string, Refusal>> {
    return { ok: true, value: `what was in ${name}` };
  }

  async ask(app: string, ask: AppAsk, actor: RequestActor): Promise<Outcome> {
    this.asked.push({ app, ask, actor });
    return this.answer;
  }
}
