/** axe-core in the page. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import type { AxeResults, RunOptions } from 'axe-core';
import type { Page } from 'playwright-core';

const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

/**
 * Serious and critical findings with their elements. The dark theme differs in colours only, so only those
 * are checked there.
 */
export async function seriousFindings(page: Page): Promise<readonly string[]> {
  await page.emulateMedia({ colorScheme: 'dark' });
  const dark = await findingsOf(page, { runOnly: ['color-contrast'] });
  await page.emulateMedia({ colorScheme: 'light' });
  return [...dark.map((finding) => `dark: ${finding}`), ...(await findingsOf(page, {}))];
}

async function findingsOf(page: Page, options: RunOptions): Promise<readonly string[]> {
  // The page's content security forbids scripts of others, and evaluates none: this one is run by the
  // browser's own debugger.
  if (!(await page.evaluate(() => 'axe' in window))) await page.evaluate(axe);
  // Describing the elements that pass, and sending them here, is slow.
  const asked = JSON.stringify({ ...options, resultTypes: ['violations'] });
  const violations = await page.evaluate<AxeResults['violations']>(
    `axe.run(document, ${asked}).then(({ violations }) => violations)`,
  );
  return violations
    .filter(({ impact }) => impact === 'serious' || impact === 'critical')
    .map(
      ({ id, help, nodes }) => `${id}: ${help}: ${nodes.map(({ html }) => html.slice(0, 160)).join(' | ')}`,
    );
}
