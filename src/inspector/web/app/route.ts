/**
 * The view and what is chosen in it, kept in the address as `#/view/path?option=value`, so that it can be
 * linked and reloaded.
 */
import { signal } from '@preact/signals';

export const views = [
  'overview',
  'params',
  'members',
  'apps',
  'history',
  'node',
  'machines',
  'convergence',
] as const;
export type ViewName = (typeof views)[number];

export interface Route {
  readonly view: ViewName;
  readonly path: readonly string[];
  readonly options: { readonly [name: string]: string };
}

/** An option that is null or empty is left out of the address. */
type Options = { readonly [name: string]: string | null };
interface Place {
  readonly path?: readonly string[];
  readonly options?: Options;
}

export const route = signal<Route>(read());

addEventListener('hashchange', () => {
  route.value = read();
});

export function addressOf(view: ViewName, { path = [], options = {} }: Place = {}): string {
  const given = Object.entries(options).flatMap(([name, value]) => (value ? [[name, value]] : []));
  const search = given.length === 0 ? '' : `?${new URLSearchParams(given)}`;
  return `#/${[view, ...path.map(encodeURIComponent)].join('/')}${search}`;
}

/** Changes options of the present view without an entry in the browser's history. */
export function setOptions(changed: Options): void {
  const { view, path, options } = route.peek();
  history.replaceState(null, '', addressOf(view, { path, options: { ...options, ...changed } }));
  route.value = read();
}

function read(): Route {
  const [, place = '', search = ''] = /^#\/?([^?]*)\??(.*)$/.exec(location.hash) ?? [];
  const [name, ...path] = place.split('/');
  return {
    view: views.find((view) => view === name) ?? 'overview',
    path: path.filter(Boolean).map(decoded),
    options: Object.fromEntries(new URLSearchParams(search)),
  };
}

/** An address that was typed by hand may have a bare percent sign. */
function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}
