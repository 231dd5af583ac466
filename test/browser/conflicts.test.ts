/** A dialog publishes on the version that its content came from, and its result is one message. */
import { describe, expect } from 'vitest';
import type { Daemon } from '../processes/support.ts';
import { seriousFindings } from './axe.ts';
import { goTo } from './browser.ts';
import { button, outcomeOf, refusal } from './dialog-parts.ts';
import { growGrove } from './nodes.ts';
import { pageTest as it } from './page-test.ts';

describe('a colleague’s change', () => {
  it('is not overwritten by a draft from before it, unless the draft is begun anew', async ({
    clinics: { leader },
    browser,
  }) => {
    await leader.ask('set', 'motd', 'first');
    const page = await browser.open(leader, { view: 'params' });
    const reopenAfter = async (value: string) => {
      await page.keyboard.press('Escape');
      await leader.ask('set', 'motd', value);
      await page.locator('[data-param="motd"]').getByText(value).waitFor();
      await button(page, 'Change motd').click();
    };
    await button(page, 'Change motd').click();
    await page.getByLabel('Message').fill('only a message');
    await reopenAfter('theirs');
    await button(page, 'Publish').click();
    expect(await outcomeOf(page)).toMatch(/^Another change came first: motd is “theirs” now, by /);
    expect(await valueIn(leader, 'motd')).toBe('theirs');

    await reopenAfter('again');
    await button(page, 'Begin anew').click();
    await page.getByLabel('Value', { exact: true }).fill('mine');
    await button(page, 'Publish').click();
    await expect.poll(() => valueIn(leader, 'motd')).toBe('mine');
  });

  it('is named for each of several params, however many versions came later', async ({
    clinics: { leader },
    browser,
  }) => {
    const page = await browser.open(leader, { view: 'params' });
    await button(page, 'Change several…').click();
    for (const [index, name] of ['opens', 'closes'].entries()) {
      await page.getByLabel(`Name ${index + 1}`).fill(name);
      await page.getByLabel(`Value ${index + 1}`).fill('mine');
    }
    await page.keyboard.press('Escape');
    await leader.ask('set', 'opens', 'early');
    await leader.ask('set', 'closes', 'late');
    await leader.ask('set', 'opens', 'never', '--on', 'clinic-2');
    for (let count = 1; count <= 10; count += 1) await leader.ask('set', 'counter', `count ${count}`);
    await page.getByText('count 10').waitFor();
    await button(page, 'Change several…').click();
    await button(page, 'Publish').click();
    expect(await outcomeOf(page)).toMatch(
      /came first: opens is “early” now, by \S+; closes is “late” now, by \S+ What/,
    );
  });

  it.for([1280, 390])(
    'is overwritten only by a button of its own, clear of the pointer, on a screen of %i pixels',
    async (width, { clinics: { leader }, browser }) => {
      await leader.ask('set', 'motto', 'first');
      const page = await browser.open(leader, { view: 'params', width });
      await button(page, 'Change motto').click();
      await page.getByLabel('Value', { exact: true }).fill('mine');
      await leader.ask('set', 'motto', 'theirs');
      await button(page, 'Publish').click();
      await refusal(page).waitFor();
      await button(page, 'Publish').click();
      expect(await outcomeOf(page)).toMatch(/^Another change came first: motto is “theirs” now/);
      expect(await valueIn(leader, 'motto')).toBe('theirs');

      // The next conflict has its button where the pointer has just pressed this one.
      await leader.ask('set', 'motto', 'again');
      const anyway = button(page, 'Publish anyway');
      const { x = 0, y = 0 } = (await anyway.boundingBox()) ?? {};
      await page.mouse.click(x + 20, y + 10);
      await refusal(page).getByText('motto is “again” now').waitFor();
      const isAtHand = (element: Element, point: { x: number; y: number }) =>
        [document.activeElement, document.elementFromPoint(point.x, point.y)].includes(element);
      expect(await anyway.evaluate(isAtHand, { x: x + 20, y: y + 10 })).toBe(false);
      expect(await valueIn(leader, 'motto')).toBe('again');
      await anyway.click();
      await expect.poll(() => valueIn(leader, 'motto')).toBe('mine');
    },
  );

  it('is overwritten by a file only with a button of its own', async ({ clinics: { leader }, browser }) => {
    await leader.ask('set', 'slogan', 'first');
    const page = await browser.open(leader, { view: 'params' });
    await button(page, 'Apply a file…').click();
    await page.getByLabel('Params file').fill('slogan: mine');
    const submit = page.locator('dialog [type="submit"]');
    await submit.click();
    await page.locator('.preview').getByText('first').waitFor();
    await leader.ask('set', 'slogan', 'theirs');
    await submit.click();
    await refusal(page).waitFor();
    for (let presses = 0; presses < 3; presses += 1) await submit.press('Enter');
    await page.locator('.preview').getByText('theirs').waitFor();
    expect(await outcomeOf(page)).toMatch(/^Another change came first: slogan is “theirs” now/);
    expect(await valueIn(leader, 'slogan')).toBe('theirs');
    await button(page, 'Publish anyway').click();
    await expect.poll(() => valueIn(leader, 'slogan')).toBe('mine');
  });

  it('keeps its button clear of the pointer when a new preview moves it', async ({ place, browser }) => {
    const [leader] = await growGrove(place, ['clinic-1']);
    for (const value of ['one', 'two']) await leader.ask('set', 'motd', value);
    const page = await browser.open(leader, { view: 'history', width: 390 });
    const anyway = button(page, 'Revert anyway');
    const openRevert = async () => {
      await button(page, 'Revert to here: version 2').click();
      await page.locator('.preview').getByText('motd').waitFor();
    };
    const conflictWith = async (names: readonly string[]) => {
      for (const name of names) await leader.ask('set', name, '1');
      await button(page, 'Revert').press('Enter');
      await page.locator('.preview').getByText('opens-3').waitFor();
      const { x = 0, y = 0, height = 0 } = (await anyway.boundingBox()) ?? {};
      return { x: x + 20, y: y + height / 2 };
    };
    // The first conflict shows where the button comes to rest. In the second, the pointer waits there.
    const names = ['opens-1', 'opens-2', 'opens-3'];
    await openRevert();
    await page.mouse.move(0, 0);
    const point = await conflictWith(names);
    await page.keyboard.press('Escape');
    for (const name of names) await leader.ask('unset', name);
    await page.locator('[data-version="9"]').waitFor();
    await openRevert();
    await page.mouse.move(point.x, point.y);
    await conflictWith(names);
    expect(await anyway.evaluate((one, { x, y }) => document.elementFromPoint(x, y) === one, point)).toBe(
      false,
    );
  });

  it('does not slip into an open revert', async ({ place, browser }) => {
    const [leader] = await growGrove(place, ['clinic-1']);
    for (const value of ['one', 'two']) await leader.ask('set', 'motd', value);
    const page = await browser.open(leader, { view: 'history' });
    await button(page, 'Revert to here: version 2').click();
    await page.locator('.preview').getByText('motd').waitFor();
    await leader.ask('set', 'dns-server', '10.20.0.53');
    await page.locator('[data-version="4"]').waitFor();
    await button(page, 'Revert').click();
    expect(await outcomeOf(page)).toMatch(/^Another change came first: dns-server is “10.20.0.53” now/);
    expect(await valueIn(leader, 'dns-server')).toBe('10.20.0.53');
    await page.locator('.preview').getByText('dns-server').waitFor();
    await button(page, 'Revert').click();
    expect(await outcomeOf(page)).toMatch(/^Another change came first/);
    await button(page, 'Revert anyway').click();
    await expect.poll(() => valueIn(leader, 'motd')).toBe('one');
  });
});

it('offers a button in place of a command in the note of a preview', async ({ place, browser }) => {
  const [leader] = await growGrove(place, ['clinic-1']);
  for (const value of ['one', 'two', 'three', 'two']) await leader.ask('set', 'motd', value);
  const page = await browser.open(leader, { view: 'history' });
  await button(page, 'Revert to here: version 3').click();
  await page.getByText('A revert goes back to version 3.').waitFor();
  expect(await page.locator('.preview code').count()).toBe(0);
  await button(page, 'Revert to version 2…').click();
  await page.locator('.preview').getByText('motd').waitFor();
  await button(page, 'Revert').click();
  await expect.poll(() => valueIn(leader, 'motd')).toBe('one');
});

it('finds out whether a change was published when its answer is lost', async ({
  clinics: { leader },
  browser,
}) => {
  await leader.ask('set', 'banner', 'first');
  const page = await browser.open(leader, { view: 'params' });
  let reachesNode = false;
  await page.route('**/api/request', async (route) => {
    if (route.request().postDataJSON().params?.expect_seq === undefined) return route.continue();
    if (reachesNode) await route.fetch();
    await route.abort();
  });
  await button(page, 'Change banner').click();
  await page.getByLabel('Value', { exact: true }).fill('mine');
  await button(page, 'Publish').click();
  expect(await outcomeOf(page)).toContain('The node does not answer');
  reachesNode = true;
  await button(page, 'Publish').click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  const { current_seq } = (await leader.ask('grove', 'status')) as { current_seq: number };
  expect(await page.locator('.notice').textContent()).toContain(`Published as version ${current_seq}.`);
  expect(await valueIn(leader, 'banner')).toBe('mine');
  browser.forget(/ERR_FAILED/);
});

it('does not take a colleague’s change for its own whose answer is lost', async ({
  clinics: { leader },
  browser,
}) => {
  await leader.ask('set', 'notice', 'first');
  const page = await browser.open(leader, { view: 'params' });
  let isLost = false;
  await page.route('**/api/request', async (route) => {
    const { method, params } = route.request().postDataJSON();
    if (isLost || params?.expect_seq === undefined) return route.continue();
    // The colleague shares the page's session, and gives the same value to one member only.
    await route.fetch({ postData: { method, params: { ...params, on: 'clinic-2' } } });
    isLost = true;
    await route.abort();
  });
  await button(page, 'Change notice').click();
  await page.getByLabel('Value', { exact: true }).fill('mine');
  await button(page, 'Publish').click();
  await page.locator('[data-param="notice"] [data-level="clinic-2"]').waitFor();
  await page.getByRole('dialog').getByRole('button', { name: 'Publish', exact: true }).click();
  await page.getByText('Another change came first: notice for clinic-2').waitFor();
  browser.forget(/ERR_FAILED/);
});

it('takes no group for a member, and says when a member is in its group already', async ({
  clinics: { leader },
  browser,
}) => {
  await leader.ask('group', 'add', 'north', 'clinic-2');
  const page = await browser.open(leader, { view: 'params' });
  await button(page, 'Set a param…').click();
  await page.getByLabel('Name', { exact: true }).fill('till-number');
  await page.getByLabel('Value', { exact: true }).fill('7');
  await page.getByLabel('For a member').check();
  await page.getByLabel('Member', { exact: true }).fill('north');
  await button(page, 'Publish').click();
  await page.getByText('There is no such member.').waitFor();
  await page.getByLabel('Member', { exact: true }).fill('Clinic-2');
  await button(page, 'Publish').click();
  const levels = page.locator('[data-param="till-number"] [data-level]');
  await expect.poll(() => levels.allTextContents()).toEqual([expect.stringContaining('clinic-2own value')]);

  await goTo(page, 'members');
  await button(page, 'More about clinic-2').click();
  await button(page, 'Groups of clinic-2').click();
  await page.getByRole('dialog').getByLabel('Group', { exact: true }).fill('north');
  await button(page, 'Add to the group').click();
  await page.getByText('Nothing was published: north has clinic-2 already.').waitFor();
});

it('shows a revocation with its notes as one message until it is dismissed, and offers no undo', async ({
  place,
  browser,
}) => {
  const [leader] = await growGrove(place, ['clinic-1', 'clinic-2']);
  await leader.ask('set', 'door-code', 'k8Zq2mXw91', '--kind', 'password', '--for-all');
  await leader.ask('set', 'till-code', 'p4Lr7vNc35', '--kind', 'password', '--on', 'clinic-2');
  await leader.ask('set', 'till-number', '7', '--on', 'clinic-2', '--wait');
  const page = await browser.open(leader, { view: 'members' });
  await page.clock.install();
  await button(page, 'More about clinic-2').click();
  await button(page, 'Revoke clinic-2').click();
  await page.locator('dialog .danger:enabled').waitFor();
  const asked = await page.getByRole('dialog').textContent();
  await button(page, 'Revoke clinic-2').click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  const strip = page.getByRole('region', { name: 'The newest version' });
  await strip.getByText('clinic-2 revoked').waitFor();
  expect(await page.locator('.notice').allTextContents()).toEqual([
    expect.stringMatching(
      /^clinic-2 is revoked, as of version \d+\.[^`]*door-code[^`]*Dropped with[^`]*export --seq[^`]*$/,
    ),
  ]);
  expect(asked).toMatch(/drops its own values of till-code, till-number/);
  expect(await page.locator('.notice.bad').count()).toBe(0);
  expect(await strip.getByRole('button', { name: 'Undo' }).count()).toBe(0);
  expect(await page.locator('[data-member="clinic-2"]').textContent()).not.toContain('never');
  expect(await seriousFindings(page)).toEqual([]);

  await page.clock.fastForward('10:00');
  await button(page, 'Dismiss this message').click();
  await page.locator('.notice').waitFor({ state: 'detached' });
});

async function valueIn(leader: Daemon, name: string): Promise<string> {
  return ((await leader.ask('grove', 'param', 'get', name)) as { value: string }).value;
}
