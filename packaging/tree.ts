/** The installed program as a folder that needs nothing of the machine it lies on: `/opt/holdfast` and the like. */
import { chmodSync, cpSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../tools/layers.ts';
import { takeAlong } from './dependencies.ts';

const OWN = ['bin', 'dist/program', 'web/dist', 'package.json', 'LICENSE'];
/** The README and every page that it leads to. */
export const PAGES: readonly string[] = [
  'README.md',
  'ARCHITECTURE.md',
  'CHANGELOG.md',
  'CONTRIBUTING.md',
  'SECURITY.md',
  'STYLE.md',
  'docs',
];

/** Writes the folder anew, as npm would install the package, without what does not run on this platform. */
export function layTree(folder: string): void {
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  for (const path of [...OWN, ...PAGES]) {
    cpSync(join(ROOT, path), join(folder, path), { recursive: true });
  }
  takeAlong(join(folder, 'node_modules'));
  for (const name of ['install', 'health', 'docker-entrypoint.sh']) {
    cpSync(join(ROOT, 'packaging', 'container', name), join(folder, 'container', name));
  }
  readableByAll(folder);
}

/** Whatever the umask of the builder: folders 755, programs 755, files 644. */
export function readableByAll(folder: string): void {
  chmodSync(folder, 0o755);
  for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    if (entry.isSymbolicLink()) continue;
    const program =
      entry.isDirectory() || /\/(?:bin\/(?:node|holdfast|vault)|container\/[\w.-]+)$/.test(path);
    chmodSync(path, program ? 0o755 : 0o644);
  }
}
