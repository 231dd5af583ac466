/**
 * The signed app that runs on a modelled machine. Each of its values takes another way to the running
 * process: `mode` through the unit file, `release` through a package that `on_change` installs, and `banner`
 * through a config file.
 */
import type { AppDefinition } from '../../deploy/apps/rules/index.ts';
import { command, renderedFile, textParam } from './definition-parts.ts';

export const shopApp = 'shop';
export const shopUnitFile = '/etc/systemd/system/shop.service';
/** The process reads every one of these that is there, and a definition writes one of them. */
export const shopSettingsFiles = ['/etc/shop.d/first.conf', '/etc/shop.d/second.conf'] as const;
export const shopParams = ['mode', 'release', 'banner'] as const;

/** What tells one definition of the shop from another. */
export interface ShopVariant {
  /** The package that `prepare` installs. One word. */
  readonly runtime: string;
  /** The index of its file in `shopSettingsFiles`. */
  readonly settingsFile: number;
  /** With `confirm.every`. */
  readonly isWatched: boolean;
}

/** The signed text of a definition, after the name of its key. */
export function shopTitle({ runtime, settingsFile, isWatched }: ShopVariant): string {
  return `${shopApp} ${runtime} ${settingsFile} ${isWatched ? 'watched' : 'unwatched'}`;
}

/** Null for the text of another app. */
export function shopVariantOf(title: string): ShopVariant | null {
  const [_key, app, runtime = '', settingsFile, watch] = title.split(' ');
  return app === shopApp
    ? { runtime, settingsFile: Number(settingsFile), isWatched: watch === 'watched' }
    : null;
}

export function shopDefinition({ runtime, settingsFile, isWatched }: ShopVariant): AppDefinition {
  return {
    name: shopApp,
    user: 'root',
    params: shopParams.toSorted().map((name) => textParam(name, { required: true })),
    follow: Object.fromEntries(shopParams.map((name) => [name, name])),
    prepare: command(['install-runtime', runtime]),
    install: null,
    render: [
      renderedFile(shopUnitFile, '{{mode}}'),
      renderedFile(shopSettingsFiles[settingsFile] ?? '', '{{banner}}'),
    ],
    on_change: command(['install-release']),
    signal: null,
    restart: { unit: 'shop.service', action: 'restart', timeout_ms: 5_000 },
    confirm: {
      command: command(['health']),
      link: false,
      for_ms: 0,
      within_ms: 1_000,
      ...(isWatched && { every_ms: 10_000 }),
    },
    rest_ms: 0,
  };
}
