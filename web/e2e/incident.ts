/** The card that the first page of every role begins with. */
import type { Locator } from 'playwright';
import { expect } from './expect.ts';
import type { Visitor } from './visitor.ts';

export function card({ page }: Visitor): Locator {
  return page.getByRole('region', { name: 'Deployment' });
}

/** Waits for an incident, and asserts that it is the page's only card, with at most one button and one health. */
export async function seeIncident(
  visitor: Visitor,
  health: string,
  problem: string | RegExp,
  button?: string,
): Promise<void> {
  const { page } = visitor;
  await expect(card(visitor).locator('strong')).toContainText(problem);
  await expect(card(visitor).locator('.tag')).toHaveText(health);
  await expect(page.locator('.health')).toHaveText(`Health: ${health}`);
  const content = page.locator('.banners, .page');
  await expect(content.locator(':is(.card, .notice, .verdict):visible')).toHaveCount(1);
  await expect(content.locator('.button:visible')).toHaveText(button ? [button] : []);
}

export async function unfold({ page }: Visitor): Promise<void> {
  await page.getByText('Details of this cluster').click();
}
