/** A headless Chromium of the system, and pages of the inspector of real nodes in it. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type BrowserContext, type Browser as Chromium, chromium, type Page } from 'playwright-core';
import { chromiumPrograms } from '../../scripts/system-needs.mjs';
import { type Daemon, deadlineMs } from '../processes/support.ts';

export interface PageOptions {
  readonly width?: number;
  readonly height?: number;
  readonly dark?: boolean;
  readonly touch?: boolean;
  /** The address after `#/`, such as `members?state=off`. Default: the overview. */
  readonly view?: string;
}

export interface Browser {
  /** The node's page, opened with its token. Errors of the page end up in `complaints`. */
  open(daemon: Pick<Daemon, 'dataDir'>, options?: PageOptions): Promise<Page>;
  /** Any other page that this address leads to. */
  openAt(address: string, options?: PageOptions): Promise<Page>;
  readonly complaints: readonly string[];
  /** Takes back complaints that a test provokes. */
  forget(pattern: RegExp): void;
  /** Ends every page, and goes on: one that stays open goes on drawing. */
  closePages(): Promise<void>;
  close(): Promise<void>;
}

export async function launchBrowser(): Promise<Browser> {
  const process = await startChromium();
  const browser = browserOf(process);
  return {
    ...browser,
    close: async () => {
      await browser.close();
      await process.close();
    },
  };
}

export function findChromium(): string {
  const executablePath = chromiumPrograms.find((path) => existsSync(path));
  if (executablePath === undefined)
    throw new Error('no Chromium: `apt-get install chromium-headless-shell`, or run .ci/run');
  return executablePath;
}

export function startChromium(executablePath = findChromium()): Promise<Chromium> {
  return chromium.launch({
    executablePath,
    args: [
      '--headless',
      '--no-sandbox',
      '--disable-gpu',
      '--disable-quic',
      '--no-first-run',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
      // One process for all pages and one for everything else: a new page costs a third less.
      '--renderer-process-limit=1',
      '--in-process-gpu',
    ],
  });
}

/** Every page has a context of its own, with its own cookies: nodes of one machine share a host name. */
export function browserOf(process: Chromium): Browser {
  const complaints: string[] = [];
  const contexts = new Set<BrowserContext>();

  async function openAt(address: string, options: PageOptions = {}): Promise<Page> {
    const { width = 1280, height = 800, dark = false, touch = false } = options;
    const context = await process.newContext({
      viewport: { width, height },
      colorScheme: dark ? 'dark' : 'light',
      hasTouch: touch,
      isMobile: touch,
      deviceScaleFactor: touch ? 1.5 : 1,
      locale: 'en-GB',
    });
    contexts.add(context);
    context.setDefaultTimeout(deadlineMs);
    const page = await context.newPage();
    page.on('pageerror', (error) => complaints.push(error.message));
    page.on('console', (message) => {
      if (message.type() === 'error') complaints.push(message.text());
    });
    await page.goto(address);
    return page;
  }

  async function closePages(): Promise<void> {
    await Promise.all([...contexts].map((context) => context.close()));
    contexts.clear();
  }

  return {
    complaints,
    forget: (pattern) => {
      complaints.splice(0, complaints.length, ...complaints.filter((text) => !pattern.test(text)));
    },
    openAt,
    open: async (daemon, options = {}) => {
      const page = await openAt(pageAddress(daemon), options);
      if (options.view !== undefined) await goTo(page, options.view);
      await page.locator('.feed.live').waitFor();
      return page;
    },
    closePages,
    close: closePages,
  };
}

/** With the token. The node writes it before its ready line. */
export function pageAddress(daemon: Pick<Daemon, 'dataDir'>): string {
  return readFileSync(join(daemon.dataDir, 'inspector.url'), 'utf8').trim();
}

/**
 * Opens an address of the page, without loading it again, and waits until the page has changed to that view.
 * `page.goto` can return before Chromium fires `hashchange`. Without the wait, a test could type into the
 * previous view, because several views have a field named "Find".
 */
export async function goTo(page: Page, view: string): Promise<void> {
  await page.goto(`${new URL(page.url()).origin}/#/${view}`);
  const [name] = view.split(/[/?]/);
  // The convergence view has no tab.
  const sign =
    name === 'convergence' ? 'h1:text-is("Convergence")' : `[aria-current="page"][href="#/${name}"]`;
  await page.locator(sign).waitFor({ state: 'attached' });
}
