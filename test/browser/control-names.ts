/** Which controls have no name, by the tree that Chromium itself gives to a screen reader. */
import type { CDPSession, Page } from 'playwright-core';

/** What a person can act on, as the browser calls it. */
const controlRoles = new Set([
  'button',
  'checkbox',
  'combobox',
  'dialog',
  'link',
  'listbox',
  'menuitem',
  'option',
  'radio',
  'searchbox',
  'slider',
  'spinbutton',
  'switch',
  'tab',
  'textbox',
  'treeitem',
  'DisclosureTriangle',
]);

/** The same controls found in the markup, to notice those that the accessibility tree omits. */
const controlSelector = [
  'button',
  'a[href]',
  'input',
  'select',
  'textarea',
  'summary',
  '[role=button], [role=tab], [role=treeitem], [role=menuitem], [role=link], [role=checkbox], [role=switch]',
  'svg[tabindex], svg [tabindex], [tabindex="0"]',
].join(', ');

export interface Controls {
  /** Every control that has a name, as a screen reader says it: role and name. */
  readonly named: readonly string[];
  /** The role and markup of every control without a name. */
  readonly unnamed: readonly string[];
  /** Visible controls that the accessibility tree omits. */
  readonly missing: readonly string[];
}

interface Node {
  readonly role: string;
  readonly name: string;
  readonly isFocusable: boolean;
  readonly backendNodeId: number;
}

export async function readControls(page: Page): Promise<Controls> {
  const session = await page.context().newCDPSession(page);
  try {
    await session.send('DOM.enable');
    await session.send('Accessibility.enable');
    // The markup is read first. An element that appears meanwhile is in the accessibility tree by then.
    const inMarkup = await controlsInMarkup(session);
    const nodes = await accessibleNodes(session);
    // The whole page and what the skip link leads to take the focus, and are no controls.
    const controls = nodes.filter(
      ({ role, isFocusable }) =>
        controlRoles.has(role) || (isFocusable && role !== 'RootWebArea' && role !== 'main'),
    );
    const unnamed = controls.filter(({ name }) => name.trim() === '');
    return {
      named: controls.filter((one) => !unnamed.includes(one)).map(({ role, name }) => `${role} ${name}`),
      unnamed: await Promise.all(
        unnamed.map(async ({ role, backendNodeId }) => `${role}: ${await markupOf(session, backendNodeId)}`),
      ),
      missing: await missingOf(session, inMarkup, new Set(nodes.map(({ backendNodeId }) => backendNodeId))),
    };
  } finally {
    await session.detach();
  }
}

async function accessibleNodes(session: CDPSession): Promise<readonly Node[]> {
  const { nodes } = await session.send('Accessibility.getFullAXTree');
  return nodes
    .filter(({ ignored }) => !ignored)
    .map(({ role, name, properties = [], backendDOMNodeId = 0 }) => ({
      role: String(role?.value ?? ''),
      name: String(name?.value ?? ''),
      isFocusable: properties.some(
        ({ name: property, value }) => property === 'focusable' && value.value === true,
      ),
      backendNodeId: backendDOMNodeId,
    }));
}

/** An element of the page. It stays readable after the page removed it. */
interface Found {
  readonly objectId: string;
  readonly backendNodeId: number;
}

/**
 * What a dialog covers is left out on purpose. The page finds all elements in one step, so that none
 * disappears meanwhile.
 */
async function controlsInMarkup(session: CDPSession): Promise<readonly Found[]> {
  const { result } = await session.send('Runtime.evaluate', {
    expression: `[...(document.querySelector('dialog[open]') ?? document).querySelectorAll(${JSON.stringify(controlSelector)})]`,
  });
  const { result: entries } = await session.send('Runtime.getProperties', {
    objectId: result.objectId ?? '',
    ownProperties: true,
  });
  const elements = entries.flatMap(({ value }) =>
    value?.subtype === 'node' && value.objectId !== undefined ? [value.objectId] : [],
  );
  return Promise.all(
    elements.map(async (objectId) => ({
      objectId,
      backendNodeId: (await session.send('DOM.describeNode', { objectId })).node.backendNodeId,
    })),
  );
}

/** Hidden elements are omitted from the tree on purpose. */
async function missingOf(
  session: CDPSession,
  controls: readonly Found[],
  known: ReadonlySet<number>,
): Promise<readonly string[]> {
  const missing: string[] = [];
  for (const { objectId, backendNodeId } of controls) {
    if (known.has(backendNodeId)) continue;
    if (await isDrawn(session, objectId)) missing.push(await markupOf(session, backendNodeId));
  }
  return missing;
}

async function isDrawn(session: CDPSession, objectId: string): Promise<boolean> {
  const { result } = await session.send('Runtime.callFunctionOn', {
    objectId,
    functionDeclaration: 'function () { return this.checkVisibility({ visibilityProperty: true }); }',
    returnByValue: true,
  });
  return result.value === true;
}

async function markupOf(session: CDPSession, backendNodeId: number): Promise<string> {
  const { outerHTML } = await session.send('DOM.getOuterHTML', { backendNodeId });
  return outerHTML.slice(0, 160);
}
