/** axe looks at what stands on the page now: names, roles, contrast, order of headings. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import type { Visitor } from './visitor.ts';

const axe = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

type Violation = {
  readonly id: string;
  readonly help: string;
  readonly nodes: readonly { readonly html: string; readonly failureSummary?: string }[];
};

type View = { readonly scheme: 'light' | 'dark'; readonly size: Size };
type Size = { readonly width: number; readonly height: number };

export const DESK: Size = { width: 1280, height: 900 };
export const PHONE: Size = { width: 390, height: 844 };

/** Each differs from the one before in one thing: every change makes the browser lay out and paint anew. */
const EVERYWHERE: readonly View[] = [
  { scheme: 'light', size: DESK },
  { scheme: 'dark', size: DESK },
  { scheme: 'dark', size: PHONE },
  { scheme: 'light', size: PHONE },
];
const AT_DESK = EVERYWHERE.filter(({ size }) => size === DESK);

/** One line for each violation of what is on the page at a desk, in light and in dark. */
export function violations(visitor: Visitor): Promise<readonly string[]> {
  return judged(visitor, AT_DESK);
}

/** The same at a desk and on a phone, where nothing may stick out either. */
export function violationsEverywhere(visitor: Visitor): Promise<readonly string[]> {
  return judged(visitor, EVERYWHERE);
}

async function judged(visitor: Visitor, views: readonly View[]): Promise<readonly string[]> {
  const { page } = visitor;
  const found: string[] = [];
  // Evaluated by the debugger, which the page's own policy does not bind.
  await page.evaluate(`if (typeof axe === 'undefined') { ${axe}; } undefined`);
  for (const view of views) {
    await page.setViewportSize(view.size);
    await page.emulateMedia({ colorScheme: view.scheme, reducedMotion: 'reduce' });
    // A control that has scrolled partly under the header would count as too small.
    await page.evaluate('scrollTo(0, 0)');
    found.push(...(await run(visitor, view)));
    const width = await page.evaluate('document.documentElement.scrollWidth - innerWidth');
    if (width !== 0) found.push(`${visitor.path}: ${String(width)} px wider than ${view.size.width}`);
  }
  await page.setViewportSize(DESK);
  await page.emulateMedia({ colorScheme: 'light' });
  return found;
}

async function run(visitor: Visitor, { scheme, size }: View): Promise<readonly string[]> {
  // Only colours differ between light and dark, only places between a desk and a phone.
  const only =
    scheme === 'dark'
      ? ['color-contrast']
      : size.width === PHONE.width
        ? ['color-contrast', 'target-size', 'scrollable-region-focusable', 'meta-viewport', 'td-headers-attr']
        : [];
  const rules = only.length === 0 ? '' : `, runOnly: ${JSON.stringify(only)}`;
  // With `preload`, axe inlines a stylesheet that a restart has interrupted, against the page's policy. No rule here needs it.
  const result: unknown = await visitor.page.evaluate(
    `axe.run(document, { preload: false, resultTypes: ['violations']${rules} }).then((found) => found.violations)`,
  );
  return (result as readonly Violation[]).map(({ id, help, nodes }) => {
    const node = nodes[0];
    return `${visitor.path} (${scheme}, ${size.width}): ${id}: ${help}: ${node?.html} ${node?.failureSummary ?? ''}`;
  });
}

/** Those that look it: styles give some the colors of a secondary button. */
export function primaryButtons({ page }: Visitor): Promise<string[]> {
  return page.evaluate(`[...document.querySelectorAll('main .button.primary')]
    .filter((button) => button.checkVisibility() && getComputedStyle(button).color !== getComputedStyle(document.body).color)
    .map((button) => button.innerText)`);
}
