/** The installed program as a self-contained folder, such as `/opt/holdfast`. */
import { chmodSync, cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../tools/layers.ts';
import { copyUnbundled } from './dependencies.ts';
import { AS_IN_REPOSITORY, installManual } from './manual.ts';

const PROGRAM = ['bin', 'dist/program', 'web/dist'];

/** Recreates the folder, as npm would install the package, without what does not run on this platform. */
export function layTree(folder: string): void {
  installProgram(folder);
  installManual(folder, AS_IN_REPOSITORY);
  for (const name of ['install', 'health', 'docker-entrypoint.sh']) {
    cpSync(join(ROOT, 'packaging', 'container', name), join(folder, 'container', name));
  }
  readableByAll(folder);
}

/** Recreates the folder with only the runtime files. */
export function installProgram(folder: string): void {
  rmSync(folder, { recursive: true, force: true });
  for (const path of PROGRAM) cpSync(join(ROOT, path), join(folder, path), { recursive: true });
  const manifest = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));
  // These need the sources, and npm 10 runs "prepare" when it packs a folder even with --ignore-scripts.
  for (const field of ['scripts', 'workspaces', 'devDependencies']) delete manifest[field];
  writeFileSync(join(folder, 'package.json'), `${JSON.stringify(manifest, null, 2)}\n`);
  copyUnbundled(join(folder, 'node_modules'));
}

/** Sets modes regardless of the builder's umask: folders 755, programs 755, files 644. */
export function readableByAll(folder: string): void {
  chmodSync(folder, 0o755);
  for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name);
    if (entry.isSymbolicLink()) continue;
    const program =
      entry.isDirectory() ||
      /\/(?:bin\/(?:node|holdfast|vault)|libexec\/etcd|container\/[\w.-]+)$/.test(path);
    chmodSync(path, program ? 0o755 : 0o644);
  }
}
