/** The node's part in the tasks of an app with sources: it has their objects, and gives them when asked. */
import { userInfo } from 'node:os';
import { definitionSchemas } from '../../../src/deploy/apps/index.ts';
import type { AppDefinition, AppValues } from '../../../src/deploy/apps/rules/index.ts';
import type { AppChanges, ChangeHandler, ChangeOutcome, ReadObject } from '../../../src/deploy/ports.ts';
import { encodeManifest, fileBlockBytes, pinOfSource } from '../../../src/deploy/rules.ts';
import { refOf } from '../../../src/simulation/world/simulated-blocks.ts';

/** By path. A name that ends with `.sh` is executable, and a text such as `-> ../a` is a link. */
export type Files = { readonly [path: string]: string | Buffer };

export function sourceTasks(port: () => AppChanges, sign = (text: string) => text) {
  const objects = new Map<string, Uint8Array>();
  const asked: string[] = [];
  const add = (bytes: Uint8Array) => {
    const object = refOf(bytes);
    objects.set(object.sha256, bytes);
    return object;
  };
  const pinOf = (name: string, source: Files | Buffer) => {
    const isFile = Buffer.isBuffer(source);
    const files = Object.entries(isFile ? { [name.replace('./', '')]: source } : source).map(
      ([path, content]) => {
        if (typeof content === 'string' && content.startsWith('-> '))
          return { path, isExecutable: false, size: 0, blocks: [], link: content.slice(3) };
        const bytes = typeof content === 'string' ? Buffer.from(content) : content;
        const blocks = Array.from(
          { length: Math.ceil(bytes.length / fileBlockBytes) },
          (_, index) => add(bytes.subarray(index * fileBlockBytes, (index + 1) * fileBlockBytes)).sha256,
        );
        return { path, isExecutable: path.endsWith('.sh'), size: bytes.length, blocks };
      },
    );
    return pinOfSource(add(encodeManifest({ kind: isFile ? 'file' : 'directory', files })));
  };
  const readObject: ReadObject = (sha256, done) => {
    asked.push(sha256);
    done(objects.get(sha256) ?? null);
  };
  const task = (definition: AppDefinition) => ({
    id: 'op-1',
    definition,
    readObject,
    values: {},
    groveSeq: null,
    changes: [],
    stamp: null,
  });
  const ended = (start: (handler: ChangeHandler) => void) =>
    new Promise<ChangeOutcome>((done) => start({ done }));
  return {
    objects,
    asked,
    define(fields: object, carried: { readonly [path: string]: Files | Buffer }): AppDefinition {
      const sources = Object.fromEntries(
        Object.entries(carried).map(([path, source]) => [path, pinOf(path, source)]),
      );
      const written = { app: 'kiosk', user: userInfo().username, confirm: true, ...fields, sources };
      return {
        ...definitionSchemas.signed.parse(written),
        signed: { value: sign(`${JSON.stringify(written)}\n`), digest: '', signer: '' },
      };
    },
    prepare: (app: AppDefinition, more = {}) =>
      ended((handler) => port().prepare?.({ ...task(app), ...more }, handler)),
    change: (app: AppDefinition, more = {}) =>
      ended((handler) =>
        port().change(
          { ...task(app), reason: 'definition', operation: 'on_change', isAfterFailure: false, ...more },
          handler,
        ),
      ),
    accept: (app: AppDefinition, more = {}) =>
      ended((handler) => port().confirm({ ...task(app), step: 'accept', ...more }, handler)),
    undo: (app: AppDefinition, values: AppValues | null = {}, more = {}) =>
      ended((handler) => port().undo({ ...task(app), values, reason: 'undo', ...more }, handler)),
    recover: (app: AppDefinition) => ended((handler) => port().recover(task(app), handler)),
    forget: (app: AppDefinition) => ended((handler) => port().forget(task(app), handler)),
    compare: (app: AppDefinition) =>
      new Promise((done) =>
        port().compare({ ...task(app), remembers: true }, ({ files }) => done(files[0]?.outcome)),
      ),
  };
}
