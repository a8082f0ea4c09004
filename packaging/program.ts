/**
 * The program as one folder without TypeScript: `dist/program`, which `bin/holdfast` runs. Native modules and openpgp
 * (whose licence wants it replaceable) stay packages of their own.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { isAbsolute, join, relative } from 'node:path';
import { HARDENING_FLAGS } from '@holdfast/server/process/hardening';
import { V8_FLAGS } from '@holdfast/server/process/v8-flags';
import { rolldown } from 'rolldown';
import { ROOT } from '../tools/layers.ts';
import { licences } from './dependencies.ts';
import type { Origin } from './origin.ts';
import { readableByAll } from './tree.ts';

const PROGRAM = 'dist/program';

/** Packages with native code, and openpgp: `dependencies` of package.json has them, and Node.js finds them. */
const PACKAGES = [/^@node-rs\/bcrypt-/, /^classic-level\/binding/, /^koffi$/, /^openpgp$/];

/** Parts of the program that are loaded on their own, most of them only when they are needed. The first match counts. */
const PARTS = [
  { name: 'release', test: /\/src\/release\.ts/ },
  { name: 'x509-extensions', test: /\/x509\/library\.ts/ },
  { name: 'commands', test: /\/cli\/src\/(?!index\.ts|commands\/operator\/import\/)/ },
  { name: 'datagrams', test: /\/process\/datagrams\.ts/ },
  {
    name: 'server',
    test: /\/(?:core|api)\/src\/|\/server\/src\/(?!outside\/databases\/(?:postgresql|mysql|redis)|backup\/s3\/|storage\/postgresql\/)|\/node_modules\/(?:@node-rs|classic-level|abstract-level|module-error|level-|buffer|base64-js|ieee754|is-buffer|maybe-combine)/,
  },
  { name: 's3', test: /\/backup\/s3\/|\/node_modules\/(?:aws4|@rgrove)\// },
  {
    name: 'postgresql',
    test: /\/storage\/postgresql\/|\/databases\/postgresql|\/node_modules\/(?:pg|postgres-|split2|xtend)/,
  },
  { name: 'import', test: /\/commands\/operator\/import\// },
  { name: 'qr-code', test: /\/node_modules\/uqr\// },
  { name: 'mysql', test: /\/databases\/mysql/ },
  { name: 'redis', test: /\/databases\/redis/ },
  { name: 'cron', test: /\/node_modules\/croner\// },
  { name: 'certificates', test: /\/node_modules\// },
];

export async function buildProgram(origin: Origin): Promise<void> {
  const started = Date.now();
  const bundle = await rolldown({
    cwd: ROOT,
    platform: 'node',
    input: { main: 'cli/src/index.ts' },
    external: [/^node:/, ...PACKAGES],
    plugins: [
      {
        name: 'native part of classic-level',
        resolveId: (source, importer) =>
          source === './binding' && importer?.includes('/classic-level/')
            ? { id: 'classic-level/binding.js', external: true }
            : undefined,
      },
    ],
    transform: { define: { HOLDFAST_BUILD: JSON.stringify(origin) } },
    // The commands stand in one file, so most of their imports need not be dynamic.
    checks: { ineffectiveDynamicImport: false },
  });
  const { output } = await bundle.generate({
    format: 'cjs',
    // Names stay: an error in a log of somebody else should say where it comes from.
    minify: false,
    comments: { legal: true, annotation: false, jsdoc: false },
    dynamicImportInCjs: false,
    chunkFileNames: '[name].js',
    codeSplitting: { groups: PARTS },
  });
  await bundle.close();
  const folder = join(ROOT, PROGRAM);
  rmSync(join(ROOT, 'dist'), { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  for (const part of output) {
    if (part.type !== 'chunk') throw new Error(`${part.fileName}: the program has no files but code`);
    writeFileSync(join(folder, part.fileName), asFunction(part.code));
  }
  writeFileSync(join(folder, 'LICENCES.txt'), licences());
  const flags = [...HARDENING_FLAGS, ...V8_FLAGS, '--hash-seed=1', '--random-seed=1'];
  execFileSync(process.execPath, [...flags, join(ROOT, 'packaging', 'compile-main.ts')], {
    // The variables of the builder's shell must not reach the server that the build starts.
    env: { TMPDIR: tmpdir() },
    stdio: 'pipe',
    encoding: 'utf8',
  });
  readableByAll(folder);
  const parts = output.map((part) => [
    part.fileName,
    states('moduleIds' in part ? part.moduleIds : [], started),
  ]);
  writeFileSync(join(ROOT, 'dist', 'sources.json'), JSON.stringify(Object.fromEntries(parts)));
}

type State = readonly [path: string, bytes: number, changed: number];

/** Size and time of each file of ours, for `bin/holdfast.cjs`. A file that changed during the build has no size. */
function states(modules: readonly string[], started: number): readonly State[] {
  return [...modules, join(ROOT, 'package-lock.json')]
    .filter((path) => isAbsolute(path) && !path.includes('/node_modules/'))
    .map((path) => {
      const { size, mtimeMs } = statSync(path);
      return [relative(ROOT, path), mtimeMs < started ? size : -1, mtimeMs];
    });
}

/** What `bin/holdfast.cjs` loads: one function around a module, in ASCII, of which V8 makes no copy. */
function asFunction(code: string): string {
  const ascii = code.replace(
    /[^\0-\x7f]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
  return `(function (exports, require, module, __filename, __dirname) {${ascii}\n})\n`;
}
