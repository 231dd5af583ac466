/** Finds the parts of a dialog. */
import type { Locator, Page } from 'playwright-core';

/** In the open dialog, if there is one. */
export function button(page: Page, name: string): Locator {
  return page.locator('dialog, body:not(:has(dialog))').getByRole('button', { name, exact: true });
}

export function refusal(page: Page): Locator {
  return page.locator('dialog .refusal');
}

/** The refusal in the dialog, or the message after it. */
export function outcomeOf(page: Page): Promise<string | null> {
  return page.locator('dialog .refusal, .notice').first().textContent();
}
