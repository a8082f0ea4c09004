/** Finds the folder of a screen's page in `routes.tsx`, so that CI always tests the screens whose code has changed. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import type { Screen } from './screens.ts';

const ROUTES = readFileSync(new URL('../src/routes.tsx', import.meta.url), 'utf8');

export function sourcesOfScreen({ route }: Screen): readonly string[] {
  if (route === 'none') return ['web/src/shell/'];
  const entry = ROUTES.slice(ROUTES.indexOf(`path: '${route}'`));
  // A page that several routes share is a constant.
  const [, page] = /\bpage: (\w+)/.exec(entry) ?? [];
  const definition = page === 'fetched' ? entry : ROUTES.slice(ROUTES.indexOf(`const ${page} =`));
  const [, source] = /import\('\.\/(pages\/[^/']+\/?)/.exec(definition) ?? [];
  assert.ok(source !== undefined, `routes.tsx names no page for ${route}`);
  return [`web/src/${source}`];
}
