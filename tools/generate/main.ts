/** `npm run generate`: rewrites every generated page, and prints the names of those that changed. */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ROOT } from '../layers.ts';
import { outdatedPages } from './pages.ts';

const outdated = await outdatedPages();
for (const { path, text } of outdated) {
  const file = join(ROOT, path);
  if (text === undefined) rmSync(file);
  else {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  }
  console.log(`${text === undefined ? 'removed' : 'wrote'} ${path}`);
}
if (outdated.length === 0) console.log('All generated pages are current.');
