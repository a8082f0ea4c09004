/** Loads the text that the search looks through. It is a script, because a page at a `file:` URL may not fetch. */
import type { Page } from '../search/content.ts';
import { create } from './dom.ts';

type UrlPolicy = { createScriptURL(input: string): string };

declare const window: {
  readonly manualContent: readonly Page[];
  readonly trustedTypes?: { createPolicy(name: string, rules: UrlPolicy): UrlPolicy };
};

export function loadContent(root: URL): Promise<readonly Page[]> {
  // The policy ignores its input, so it can vouch for no other script.
  const rules: UrlPolicy = { createScriptURL: () => new URL('assets/content.js', root).href };
  const script = create('script');
  script.src = (window.trustedTypes?.createPolicy('manual', rules) ?? rules).createScriptURL('');
  return new Promise((resolve, reject) => {
    script.addEventListener('load', () => resolve(window.manualContent));
    script.addEventListener('error', reject);
    document.head.append(script);
  });
}
