/** Files of apps on real file systems: mount points, access lists, full disks and changes by others. */

import { execFileSync } from 'node:child_process';
import {
  chmodSync,
  chownSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../src/daemon/system-ports.ts';
import {
  createAppActions,
  createHookRunner,
  KeptFiles,
  ownCopies,
  systemCalls,
} from '../../src/deploy/apps/index.ts';
import type {
  ActionOutcome,
  AppFileRow,
  FileComparison,
  RenderRequest,
  RenderResult,
} from '../../src/deploy/ports.ts';
import { temporaryDirectory } from '../deploy/apps/fixture.ts';
import { bindDirectory, likeFat } from '../support/bindfs.ts';
import { renderFile } from './render-file.ts';

const mayMount = process.platform === 'linux' && process.getuid?.() === 0;

function open(data = temporaryDirectory()) {
  const runner = createHookRunner({ clock: systemClock, environment: {}, node: `files-${process.pid}` });
  const kept = new KeptFiles(data, systemClock.now);
  const actions = createAppActions({ runner, kept });
  const request = (target: string, template: string, known: AppFileRow | null): RenderRequest => ({
    app: 'web',
    render: { target, template, template_file: null, mode: null },
    values: {},
    secretNames: [],
    known,
    stamp: '1.1',
  });
  return {
    kept,
    actions,
    request,
    write: (target: string, template: string, known: AppFileRow | null = null) =>
      renderFile(actions, request(target, template, known)),
    compare: (target: string, template: string, known: AppFileRow | null = null) =>
      new Promise<ActionOutcome<FileComparison>>((resolve) =>
        actions.compareFile(request(target, template, known), resolve),
      ),
  };
}

function fileOf(outcome: ActionOutcome<RenderResult>): AppFileRow {
  if (!outcome.ok) throw new Error(outcome.failure.message);
  return outcome.result.file;
}

function mount(...words: readonly string[]): void {
  execFileSync('mount', words);
  onTestFinished(() => void execFileSync('umount', [words.at(-1) ?? '']));
}

describe('what somebody wrote into a file', () => {
  it('is kept, for its owner only, when the file is written anew; what the node wrote is not', async () => {
    const { write, kept } = open();
    const target = join(temporaryDirectory(), 'site.conf');
    writeFileSync(target, 'by hand\n');
    const first = await write(target, 'one\n');
    expect(first).toMatchObject({ ok: true, result: { changed: true, kept: expect.any(String) } });
    const second = await write(target, 'two\n', fileOf(first));
    expect(second).toMatchObject({ ok: true, result: { changed: true, kept: null } });
    const [copy, ...others] = await kept.list('web');
    expect([others, statSync(copy?.path ?? '').mode & 0o777]).toEqual([[], 0o600]);
    expect((await kept.read('web', copy?.name ?? ''))?.toString()).toBe('by hand\n');
    expect(await kept.read('web', '../../../../etc/passwd')).toBeNull();
  });

  it.each(['is dropped from the definition', 'is not at hand, as after a crash'])(
    'is kept without a secret that %s',
    async (why) => {
      const { actions, request, write, kept } = open();
      const target = join(temporaryDirectory(), 'site.conf');
      const secret = { values: { word: 'hunter2' }, secretNames: ['word'] };
      const known = fileOf(
        await renderFile(actions, { ...request(target, 'A={{word}}\n', null), ...secret }),
      );
      writeFileSync(target, 'A=hunter2\nDEBUG=1\n');
      const content = { bytes: Buffer.from('A=hunter2\n'), mode: 0o600 };
      const putBack = { app: 'web', target, content, known, madeFrom: '', secrets: null };
      if (why.includes('crash')) await new Promise((resolve) => actions.putFile(putBack, resolve));
      else await write(target, 'B=2\n', known);
      const [copy] = await kept.list('web');
      expect(readFileSync(copy?.path ?? '', 'utf8')).not.toContain('hunter2');
    },
  );

  it('is distinguished from a template that changed, without reading a file that nobody touched', async () => {
    const { write, compare } = open();
    const target = join(temporaryDirectory(), 'site.conf');
    expect(await compare(target, 'one\n')).toMatchObject({ result: { how: 'is missing', found: null } });
    const known = fileOf(await write(target, 'one\n'));
    expect(await compare(target, 'one\n', known)).toEqual({
      ok: true,
      result: { state: 'same', file: known },
    });
    // The stamp identifies template and values, so an equal stamp skips the rendering.
    expect(await compare(target, 'two\n', known)).toMatchObject({ result: { state: 'same' } });
    const older = { ...known, madeFrom: '0.9' };
    expect(await compare(target, 'two\n', older)).toMatchObject({
      result: { byOthers: false, found: 'one\n' },
    });
    writeFileSync(target, 'mine\n');
    expect(await compare(target, 'one\n', known)).toMatchObject({
      result: { byOthers: true, found: 'mine\n' },
    });
  });
});

describe.runIf(mayMount)('a file that cannot be replaced as a whole', () => {
  it('is written in place when it is a mount point', async () => {
    const { write, kept } = open();
    const directory = temporaryDirectory();
    const [outside, target] = [join(directory, 'outside'), join(directory, 'site.conf')];
    writeFileSync(outside, 'handed into a container\n');
    writeFileSync(target, '');
    mount('--bind', outside, target);
    const known = fileOf(await write(target, 'one\n'));
    expect(await write(target, 'a longer second\n', known)).toMatchObject({ result: { changed: true } });
    expect(readFileSync(outside, 'utf8')).toBe('a longer second\n');
    expect(await kept.list('web')).toHaveLength(1);
    expect(readdirSync(directory).toSorted()).toEqual(['outside', 'site.conf']);
  });

  it('keeps the old file when the disk is too full for the new file', async () => {
    const { write } = open();
    const disk = temporaryDirectory();
    mount('-t', 'tmpfs', '-o', 'size=64k', 'none', disk);
    const target = join(disk, 'site.conf');
    const before = 'old\n'.repeat(2_000);
    writeFileSync(target, before);
    const full = { ok: false, failure: { message: expect.stringContaining('the disk is full') } };
    expect(await write(target, 'new\n'.repeat(30_000))).toMatchObject(full);
    expect(readFileSync(target, 'utf8')).toBe(before);
    const place = join(temporaryDirectory(), 'site.conf');
    writeFileSync(place, '');
    mount('--bind', target, place);
    expect(await write(place, 'new\n'.repeat(30_000))).toMatchObject(full);
    expect(readFileSync(place, 'utf8')).toBe(before);
    expect(readdirSync(disk)).toEqual(['site.conf']);
  });
});

describe.runIf(process.platform === 'linux')('what a file has besides its text', () => {
  it('stays when the file is replaced: an access list and the attributes of its users', async () => {
    const { write } = open();
    const target = join(temporaryDirectory(), 'site.conf');
    writeFileSync(target, 'old\n');
    chmodSync(target, 0o640);
    const calls = systemCalls();
    // Version 2; the owner may read and write, user 33 read, the group read, as the mask says, others
    // nothing.
    const entries = [
      [1, 6, -1],
      [2, 4, 33],
      [4, 4, -1],
      [16, 4, -1],
      [32, 0, -1],
    ] as const;
    const list = Buffer.alloc(4 + entries.length * 8);
    list.writeUInt32LE(2);
    for (const [index, [tag, rights, id]] of entries.entries()) {
      list.writeUInt16LE(tag, 4 + index * 8);
      list.writeUInt16LE(rights, 6 + index * 8);
      list.writeInt32LE(id, 8 + index * 8);
    }
    calls?.setAttribute(target, 'system.posix_acl_access', list);
    calls?.setAttribute(target, 'user.note', Buffer.from('mine'));
    const inode = statSync(target).ino;
    expect(await write(target, 'new\n')).toMatchObject({ result: { changed: true } });
    expect(statSync(target).ino).not.toBe(inode);
    expect(calls?.getAttribute(target, 'system.posix_acl_access')).toEqual(list);
    expect(calls?.getAttribute(target, 'user.note').toString()).toBe('mine');
  });
});

describe('a data directory that takes no copy', () => {
  it('keeps the node from writing over what somebody wrote', async () => {
    const data = temporaryDirectory();
    writeFileSync(join(data, 'overwritten'), 'in the way');
    const { write } = open(data);
    const target = join(temporaryDirectory(), 'site.conf');
    writeFileSync(target, 'by hand\n');
    expect(await write(target, 'new\n')).toMatchObject({
      ok: false,
      failure: { message: expect.stringContaining('no copy of what is in it could be kept') },
    });
    expect(readFileSync(target, 'utf8')).toBe('by hand\n');
    rmSync(join(data, 'overwritten'));
    mkdirSync(join(data, 'overwritten'));
    expect(await write(target, 'new\n')).toMatchObject({ ok: true });
  });
});

it.runIf(mayMount)('a file on FAT with the right content needs no write, whatever its mode', async () => {
  const { actions, request } = open();
  const directory = temporaryDirectory();
  await bindDirectory(join(directory, 'card'), join(directory, 'boot'), likeFat);
  const isSame = (target: string) => {
    writeFileSync(target, 'text', { mode: 0o644 });
    const { render, ...rest } = request(target, 'text', null);
    return new Promise((resolve) =>
      actions.draftFile({ ...rest, render: { ...render, mode: '600' } }, (draft) =>
        resolve(draft.ok && draft.result.isSame),
      ),
    );
  };
  expect([await isSame(join(directory, 'boot/file')), await isSame(join(directory, 'file'))]).toEqual([
    true,
    false,
  ]);
});

it.runIf(mayMount)(
  'FAT takes no new private file, and no first secret that is meant to be private',
  async () => {
    const { actions, request } = open();
    const directory = temporaryDirectory();
    chmodSync(directory, 0o755);
    await bindDirectory(join(directory, 'card'), join(directory, 'boot'), likeFat);
    writeFileSync(join(directory, 'boot/old'), 'text');
    const write = (name: string, mode: string) => {
      const { render, ...rest } = request(join(directory, 'boot', name), '{{door}}', null);
      const wanted = {
        ...rest,
        render: { ...render, mode },
        values: { door: 'sesame' },
        secretNames: ['door'],
      };
      return renderFile(actions, wanted);
    };
    for (const name of ['new', 'old'])
      expect(await write(name, '600')).toMatchObject({ failure: { kind: 'mode' } });
    expect(readdirSync(join(directory, 'card'))).toEqual(['old']);
    expect(await write('new', '644')).toMatchObject({ ok: true });
  },
);

it.runIf(mayMount)(
  'files and directories are written on a FAT of another owner, which refuses chmod',
  async () => {
    const directory = temporaryDirectory();
    const [card, boot] = [join(directory, 'card'), join(directory, 'boot')];
    await bindDirectory(card, boot, ['--chmod-deny', '--chown-deny', '--xattr-none', '--force-user=daemon']);
    const copy = { target: join(boot, 'firmware/wifi/blob'), size: 3, mode: 0o644, makesDirectory: false };
    expect([
      await open().write(join(boot, 'config.txt'), 'one'),
      await ownCopies.makeDirectory(join(boot, 'firmware/wifi'), { mode: 0o755 }),
      await ownCopies.write(copy, async () => Buffer.from('two')),
    ]).toMatchObject(Array(3).fill({ ok: true }));
    const read = (path: string) => readFileSync(join(card, path), 'utf8');
    expect([read('config.txt'), read('firmware/wifi/blob')]).toEqual(['one', 'two']);
  },
);

describe.runIf(mayMount)('a file with a secret', () => {
  const service = 65_534;
  const rightsOf = (path: string) => [statSync(path).mode & 0o777, statSync(path).uid];

  async function written() {
    const { actions, request } = open();
    const directory = temporaryDirectory();
    chmodSync(directory, 0o777);
    const target = join(directory, 'conf');
    const write = (known: AppFileRow | null, door = 'sesame') =>
      renderFile(actions, { ...request(target, '{{door}}', known), values: { door }, secretNames: ['door'] });
    writeFileSync(target, '', { mode: 0o640 });
    chownSync(target, service, service);
    const first = await write(null);
    const replace = () => {
      rmSync(target);
      writeFileSync(target, 'of the package');
      chmodSync(target, 0o644);
    };
    return { directory, target, write, replace, known: first.ok ? first.result.file : null };
  }

  it.each(['replaced', 'deleted'])('gets its mode and owner back after it was %s', async (how) => {
    const { target, write, replace, known } = await written();
    if (how === 'replaced') replace();
    else rmSync(target);
    await write(known);
    expect([readFileSync(target, 'utf8'), ...rightsOf(target)]).toEqual(['sesame', 0o640, service]);
  });

  it('keeps the mode that somebody has given it', async () => {
    const { target, write, known } = await written();
    chmodSync(target, 0o644);
    await write(known, 'another');
    expect(rightsOf(target)).toEqual([0o644, service]);
  });

  it('is not repaired by a node that may not give it back to its owner', async () => {
    const { target, write, replace, known } = await written();
    replace();
    process.seteuid?.(1);
    const outcome = await write(known).finally(() => process.seteuid?.(0));
    expect(outcome).toMatchObject({
      failure: { kind: 'mode', message: expect.stringMatching(/mode.*group/) },
    });
    expect(readFileSync(target, 'utf8')).toBe('of the package');
  });

  it('may be open while a directory above shuts other users out', async () => {
    const { directory, write, replace } = await written();
    replace();
    expect(await write(null)).toMatchObject({ failure: { kind: 'mode' } });
    chmodSync(directory, 0o750);
    expect(await write(null)).toMatchObject({ ok: true });
  });
});
