/** The order of a change and of its undo: render, check, journal, replace, check, tell the app. */
import type {
  ActionOutcome,
  AppFileRow,
  ChangeFailure,
  ChangeRequest,
  CompareRequest,
  Comparison,
  ConfirmRequest,
  EarlierFile,
  FileContent,
  FileDraft,
  FileStanding,
  JournalEntry,
  RenderRequest,
  RenderResult,
  UndoRequest,
} from '../../ports/index.ts';
import {
  type AppRender,
  type AppValues,
  candidateMark,
  effectiveValues,
  type HookNews,
  isStepDue,
  operationSteps,
  runningUnit,
  type StepProgress,
} from '../rules/index.ts';
import { failureOf, type Steps, type TaskRun, wait } from './task-run.ts';

type Ending = Steps<ChangeFailure | null>;

interface Drafted extends FileDraft {
  readonly render: AppRender;
}

/** The seal of a new file that was taken away again: its absence is no drift. */
const takenAway = 'taken away';

// i[impl app.all-or-none] i[impl app.journal]
export function* change(run: TaskRun, request: ChangeRequest): Ending {
  const { definition, values, operation, reason, stamp } = request;
  const drafts = yield* draftAll(run, definition.render, values, stamp);
  if (!Array.isArray(drafts)) return drafts;
  const open = readJournal(run);
  const news = newsOf(run, { ...request, operation }, open);
  const differing = drafts.filter(({ isSame }) => !isSame);
  const progress = {
    reason,
    anyRendered: drafts.length > 0,
    anyChanged: differing.length > 0 || open?.phase === 'replacing',
    isAfterFailure: request.isAfterFailure,
  };
  if (!progress.anyChanged && !isAnyStepDue(run, operation, progress))
    return (yield* placeAll(run, drafts)) ?? (yield* run.tell(news, progress));
  const refusal = (yield* checkCandidates(run, drafts, news)) ?? run.stopped('check');
  if (refusal !== null) return refusal;

  const isOnTrial = definition.confirm !== undefined && operation === 'on_change';
  // One file is replaced in one step, so without a later judgement there is nothing to write down.
  const isJournalled =
    isOnTrial || open !== null || differing.length > (definition.check === undefined ? 1 : 0);
  const entry: JournalEntry = {
    phase: 'replacing',
    earlier: earlierFiles(run, drafts, open),
    tried: open?.tried ?? null,
  };
  const unwritten = isJournalled ? writeJournal(run, entry) : null;
  if (unwritten !== null) return unwritten;
  const failure =
    (yield* placeAll(run, drafts)) ??
    (yield* checkApp(run, news)) ??
    (isJournalled
      ? writeJournal(run, isOnTrial ? { ...entry, phase: 'placed', tried: values } : null)
      : null);
  if (failure === null) {
    run.isTouched ||= progress.anyChanged;
    return yield* run.tell(news, progress);
  }
  if (!isJournalled) return failure;
  const stuck = yield* putBack(run, entry);
  if (stuck === null) return failure;
  return { ...failure, message: `${failure.message}; and the earlier files are not back: ${stuck.message}` };
}

// i[impl app.undo]
/**
 * Files in the journal come back as they were, so a wrong template is undone like a wrong value. A failing check
 * leaves them in place: the files that they replace are known to be bad.
 */
export function* undo(run: TaskRun, request: UndoRequest): Ending {
  const { definition, values, reason, stamp } = request;
  const open = readJournal(run);
  const saved = (open?.earlier ?? []).filter(({ isLost }) => !isLost || values === null);
  const unsaved = definition.render.filter(({ target }) => !saved.some((file) => file.target === target));
  const drafts = values === null ? [] : yield* draftAll(run, unsaved, values, stamp);
  if (!Array.isArray(drafts)) return drafts;
  const told = {
    ...request,
    values: values ?? effectiveValues(definition, {}),
    operation: 'on_change',
  } as const;
  const news = newsOf(run, told, open);
  const refusal = yield* checkCandidates(run, drafts, news);
  if (refusal !== null) return refusal;

  const rendered = drafts.map(({ render: { target }, content }) => ({ target, content, isLost: false }));
  const entry: JournalEntry = {
    phase: 'replacing',
    earlier: [...saved, ...rendered],
    tried: open?.tried ?? null,
  };
  if (entry.earlier.length === 0 && values === null) return writeJournal(run, null);
  // An undo goes on without its journal, as on a full disk: it only brings back what is good.
  const unwritten = writeJournal(run, entry);
  if (unwritten !== null) run.remarks.push(unwritten.message);
  const restored = yield* restoreAll(run, entry.earlier);
  run.isTouched ||= restored.anyChanged;
  if (restored.failure !== null) return restored.failure;
  const progress = {
    reason,
    anyRendered: entry.earlier.length > 0,
    anyChanged: restored.anyChanged,
    isAfterFailure: reason !== 'drift',
  };
  const isChecked = values !== null && isAnyStepDue(run, 'on_change', progress);
  const failure = (isChecked ? yield* checkApp(run, news) : null) ?? (yield* run.tell(news, progress));
  const unclosed = writeJournal(run, {
    ...entry,
    phase: 'undone',
    tried: failure === null ? null : entry.tried,
  });
  if (unclosed !== null && unwritten === null) run.remarks.push(unclosed.message);
  return failure;
}

export function* confirm(run: TaskRun, { definition, values, step }: ConfirmRequest): Ending {
  if (step === 'accept') return writeJournal(run, null);
  const command = definition.confirm?.command ?? null;
  const news = {
    app: run.app,
    operation: 'confirm',
    reason: 'changed',
    groveSeq: null,
    values,
    changes: [],
  } as const;
  const failure =
    command === null ? null : yield* run.command('confirm', command, news, 'the command of confirm');
  if (failure === null) yield* run.noteInvocation();
  return failure;
}

// g[impl actuation.leftovers]
/** Commands first: an old command could finish last, and bring old values back. */
export function* recover(run: TaskRun): Ending {
  let killed = 0;
  for (const id of run.runIds)
    killed += yield* wait<number>((resume) => run.parts.runner.stopLeftover(id, resume));
  if (killed > 0) run.remarks.push(`killed ${killed} processes that an operation left running`);
  const open = readJournal(run);
  return open?.phase === 'replacing' ? yield* putBack(run, open) : null;
}

/** `mayRemember`: false once a change of the app has begun, whose seals are newer. */
export function* compare(
  run: TaskRun,
  { definition, values, stamp }: CompareRequest,
  mayRemember: () => boolean,
): Steps<Comparison> {
  const files: Comparison['files'][number][] = [];
  for (const render of definition.render) {
    const request = renderRequest(run, render, values, stamp);
    let outcome = yield* wait<ActionOutcome<FileStanding>>((resume) =>
      run.parts.actions.compareFile(request, resume),
    );
    const standing = outcome.ok ? outcome.result : null;
    if (standing?.state === 'same' && standing.file !== request.known && mayRemember())
      run.remember(standing.file);
    if (standing?.state === 'differs' && standing.found === null && request.known?.seal === takenAway)
      outcome = { ok: true, result: { ...standing, byOthers: false } };
    files.push({ target: render.target, isKnown: isWritten(request.known), outcome });
  }
  const name = runningUnit(definition);
  return { files, unit: name === null ? null : { name, standing: yield* run.unit(mayRemember()) } };
}

function renderRequest(
  run: TaskRun,
  render: AppRender,
  values: AppValues,
  stamp: string | null,
): RenderRequest {
  const known = run.known(render.target);
  return {
    app: run.app,
    render,
    values,
    secretNames: run.definition.params.filter(({ secret }) => secret).map(({ name }) => name),
    known: known !== null && stamp === null ? { ...known, madeFrom: '' } : known,
    stamp: stamp ?? 'unstamped',
  };
}

function isWritten(known: AppFileRow | null): boolean {
  return known !== null && known.seal !== takenAway;
}

function* draftAll(
  run: TaskRun,
  renders: readonly AppRender[],
  values: AppValues,
  stamp: string | null,
): Steps<Drafted[] | ChangeFailure> {
  const drafts: Drafted[] = [];
  for (const render of renders) {
    const request = renderRequest(run, render, values, stamp);
    const draft = yield* wait<ActionOutcome<FileDraft>>((resume) =>
      run.parts.actions.draftFile(request, resume),
    );
    if (!draft.ok) return { step: 'render', message: draft.failure.message };
    drafts.push({ ...draft.result, render });
  }
  return drafts;
}

// i[impl app.check]
function* checkCandidates(run: TaskRun, drafts: readonly Drafted[], news: HookNews): Ending {
  const { actions } = run.parts;
  for (const { render, content } of drafts) {
    const { check, target } = render;
    if (check === undefined) continue;
    const stage = (bytes: Uint8Array | null) =>
      wait<ActionOutcome<string>>((resume) => actions.stageFile({ app: run.app, target, bytes }, resume));
    const staged = yield* stage(content.bytes);
    if (!staged.ok) return failureOf('check', staged);
    const command = check.command.map((word) => word.replaceAll(candidateMark, () => staged.result));
    const checking = { ...news, operation: 'check' } as const;
    const failure = yield* run.command('check', { ...check, command }, checking, `the check of ${target}`);
    const removed = yield* stage(null);
    if (!removed.ok) run.remarks.push(removed.failure.message);
    if (failure !== null) return failure;
  }
  return null;
}

function* checkApp(run: TaskRun, news: HookNews): Ending {
  const { check } = run.definition;
  if (check === undefined) return null;
  return yield* run.command('check', check, { ...news, operation: 'check' }, 'the check');
}

function isAnyStepDue(run: TaskRun, operation: ChangeRequest['operation'], progress: StepProgress): boolean {
  const steps = operationSteps(run.definition, operation);
  return progress.anyChanged || steps.some((step) => step.kind !== 'render' && isStepDue(step, progress));
}

/** The files on the disk are not the last good ones while an unconfirmed change has replaced them. */
function earlierFiles(run: TaskRun, drafts: readonly Drafted[], open: JournalEntry | null): EarlierFile[] {
  const inherited = open === null || open.phase === 'undone' ? [] : open.earlier;
  const found = drafts.flatMap(({ render: { target }, found: content }) =>
    inherited.some((file) => file.target === target)
      ? []
      : [{ target, content, isLost: content === null && isWritten(run.known(target)) }],
  );
  return [...inherited, ...found];
}

function* placeAll(run: TaskRun, drafts: readonly Drafted[]): Ending {
  for (const { render, content, madeFrom, isSame, seal } of drafts) {
    if (isSame && seal !== null) {
      run.remember({ target: render.target, seal, madeFrom });
      continue;
    }
    const placed = yield* place(run, render.target, content, madeFrom);
    if (!placed.ok) return failureOf('render', placed);
  }
  return null;
}

/** Goes on after a failure, so that as few wrong files as possible stay. */
function* restoreAll(
  run: TaskRun,
  earlier: readonly EarlierFile[],
): Steps<{ readonly anyChanged: boolean; readonly failure: ChangeFailure | null }> {
  let anyChanged = false;
  let failure: ChangeFailure | null = null;
  for (const { target, content, isLost } of earlier) {
    const placed = yield* place(run, target, content, '');
    failure ??= failureOf('render', placed);
    anyChanged ||= placed.ok && placed.result.changed;
    if (placed.ok && content === null && !isLost && run.known(target) !== null)
      run.remember({ target, seal: takenAway, madeFrom: '' });
  }
  return { anyChanged, failure };
}

function* putBack(run: TaskRun, entry: JournalEntry): Ending {
  const { failure } = yield* restoreAll(run, entry.earlier);
  run.isTouched ||= failure !== null;
  return failure ?? writeJournal(run, entry.tried === null ? null : { ...entry, phase: 'undone' });
}

function* place(
  run: TaskRun,
  target: string,
  content: FileContent | null,
  madeFrom: string,
): Steps<ActionOutcome<RenderResult>> {
  const request = { app: run.app, target, content, madeFrom, known: run.known(target), secrets: run.secrets };
  const placed = yield* wait<ActionOutcome<RenderResult>>((resume) =>
    run.parts.actions.putFile(request, resume),
  );
  if (!placed.ok) return placed;
  if (content !== null) run.remember(placed.result.file);
  if (placed.result.kept !== null)
    run.remarks.push(`what was in ${target} is kept: see \`apps overwritten ${run.app}\``);
  return placed;
}

/** Commands that received unconfirmed values are told what differs from those. */
function newsOf(
  run: TaskRun,
  { operation, reason, groveSeq, values, changes }: Omit<HookNews, 'app'>,
  open: JournalEntry | null,
): HookNews {
  const news = run.noteSecrets({ app: run.app, operation, reason, groveSeq, values, changes });
  const tried = open?.tried ?? null;
  if (tried === null || operation === 'install') return news;
  const since = Object.entries(values).flatMap(([name, new_value]) => {
    const old_value = tried[name] ?? null;
    return old_value !== new_value
      ? [{ name, old_value, new_value }]
      : changes.filter((one) => one.name === name);
  });
  return run.noteSecrets({ ...news, changes: since });
}

/** An unreadable entry, as after the loss of the key, must not keep an app from taking new values. */
function readJournal(run: TaskRun): JournalEntry | null {
  const { render, confirm: judged } = run.definition;
  if (render.length === 0 && judged === undefined) return null;
  const entry = run.parts.journal.read(run.app);
  if (!entry.ok) run.remarks.push(entry.failure.message);
  return entry.ok ? entry.result : null;
}

export function writeJournal(run: TaskRun, entry: JournalEntry | null): ChangeFailure | null {
  return failureOf('render', run.parts.journal.write(run.definition, entry));
}
