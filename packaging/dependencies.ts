/** Third-party packages: those that are shipped unbundled, the list of all shipped packages, and their licences. */
import { cpSync, existsSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../tools/layers.ts';

const PLATFORM = `${process.platform}-${process.arch}`;

export const NODE_PACKAGE: string = `node-${PLATFORM}`;

/** The build lists here the source files whose code is in the program and its threads. */
export const PROGRAM_MODULES: string = join(ROOT, 'dist', 'program-modules.json');

/** The runtime files of the packages that are not bundled into the program. */
const UNBUNDLED: Readonly<Record<string, readonly string[]>> = {
  [NODE_PACKAGE]: ['bin/node'],
  [`@node-rs/bcrypt-${PLATFORM}-gnu`]: ['*.node'],
  'classic-level': ['binding.js', `prebuilds/${PLATFORM}/classic-level.node`],
  'node-gyp-build': ['index.js', 'node-gyp-build.js'],
  koffi: ['index.cjs', 'src/koffi/index.cjs', 'src/koffi/src/static.cjs'],
  [`@koromix/koffi-${PLATFORM}`]: ['index.js', 'linux_*/*.node'],
  openpgp: ['dist/node/openpgp.min.cjs'],
};

/** Development dependencies whose code is in the manual's script. */
const IN_MANUAL = ['minisearch', 'stemmer'];

const LICENCES = ['LICEN[SC]E*', 'licen[sc]e*'];

/** Copies the unbundled packages into a `node_modules` folder. */
export function copyUnbundled(nodeModules: string): void {
  for (const [name, files] of Object.entries(UNBUNDLED)) {
    const from = folderOf(name);
    for (const file of globSync([...files, ...LICENCES, 'package.json'], { cwd: from })) {
      cpSync(join(from, file), join(nodeModules, name, file));
    }
  }
}

export type NpmPackage = { readonly name: string; readonly version: string; readonly license?: string };

type Manifest = NpmPackage & { readonly dependencies?: Readonly<Record<string, string>> };

/** Returns the unbundled packages, those in the manual, and those to which the bundled source files `modules` belong. */
export function shippedPackages(modules: readonly string[]): readonly NpmPackage[] {
  const bundled = modules.flatMap((path) => /^\/.*\/node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? []);
  const whole = [...Object.keys(UNBUNDLED), ...IN_MANUAL].map(folderOf);
  return [...new Set([...whole, ...bundled])].map(manifest);
}

/** Name, version and licence text of every package whose code may be in the program, the Web UI or the manual. */
export function licences(): string {
  const found = new Set<string>();
  const waiting = ['api', 'server', 'web'].flatMap((name) => needs(join(ROOT, name))).concat(IN_MANUAL);
  for (let name = waiting.pop(); name !== undefined; name = waiting.pop()) {
    if (found.has(name) || name.startsWith('@holdfast/') || !existsSync(folderOf(name))) continue;
    found.add(name);
    waiting.push(...needs(folderOf(name)));
  }
  return [...found]
    .sort()
    .map((name) => {
      const { version, license } = manifest(folderOf(name));
      const texts = globSync(LICENCES, { cwd: folderOf(name) })
        .sort()
        .map((file) => readFileSync(join(folderOf(name), file), 'utf8').trim());
      return `${name} ${version} (${license ?? 'see below'})\n\n${texts.join('\n\n')}\n`;
    })
    .join(`\n${'-'.repeat(80)}\n\n`);
}

function needs(folder: string): readonly string[] {
  return Object.keys(manifest(folder).dependencies ?? {});
}

function manifest(folder: string): Manifest {
  return JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Manifest;
}

function folderOf(name: string): string {
  return join(ROOT, 'node_modules', name);
}
