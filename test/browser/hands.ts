/**
 * Two ways to work a page, so that one test is played with either: with the mouse, and with the keyboard
 * alone.
 */
import type { Locator, Page } from 'playwright-core';

export interface Hands {
  /** Presses a button or follows a link. */
  press(control: Locator): Promise<void>;
  /** Ticks a box or chooses a radio button. */
  tick(box: Locator): Promise<void>;
  /** Replaces the text of a field. */
  type(field: Locator, text: string): Promise<void>;
  choose(select: Locator, label: string): Promise<void>;
}

export function mouse(): Hands {
  return {
    press: (control) => control.click(),
    tick: (box) => box.check(),
    type: (field, text) => field.fill(text),
    choose: async (select, label) => void (await select.selectOption({ label })),
  };
}

/** Largest number of Tab presses to any control. */
const tabsMax = 90;

/** No click, and no focus set by the test. */
export function keyboard({ keyboard: keys }: Page): Hands {
  async function tabTo(control: Locator): Promise<void> {
    await control.waitFor();
    for (let count = 0; count < tabsMax; count += 1) {
      const way = await control.evaluate(wayTo);
      if (way === null) return;
      await keys.press(way);
    }
    throw new Error(`the Tab key does not reach ${control}`);
  }
  return {
    press: async (control) => {
      await tabTo(control);
      await keys.press('Enter');
    },
    tick: async (box) => {
      await tabTo(box);
      if (!(await box.isChecked())) await keys.press('Space');
    },
    type: async (field, text) => {
      await tabTo(field);
      await keys.press('ControlOrMeta+a');
      await keys.insertText(text);
    },
    choose: async (select, label) => {
      await tabTo(select);
      await keys.type(label);
    },
  };
}

/** Runs in the page: the key that moves the focus towards the control; null when it is there. */
function wayTo(control: Element): string | null {
  const focused = document.activeElement;
  if (focused === control) return null;
  const isBefore =
    focused !== null && (focused.compareDocumentPosition(control) & Node.DOCUMENT_POSITION_PRECEDING) !== 0;
  const isRadio = (element: Element | null): element is HTMLInputElement =>
    element?.matches('[type=radio]') === true;
  if (isRadio(focused) && isRadio(control) && focused.name === control.name)
    return isBefore ? 'ArrowUp' : 'ArrowDown';
  return isBefore ? 'Shift+Tab' : 'Tab';
}
