/**
 * The program as one folder without TypeScript: `dist/program`, which `bin/holdfast` runs. Native modules and openpgp
 * (whose licence wants it replaceable) stay packages of their own.
 */

import { execFileSync } from 'node:child_process';
import { mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { isAbsolute, join, relative } from 'node:path';
import { ASSETS } from '@holdfast/server/deploy/assets';
import { HARDENING_FLAGS } from '@holdfast/server/process/hardening';
import { V8_FLAGS } from '@holdfast/server/process/v8-flags';
import { type OutputChunk, rolldown } from 'rolldown';
import { ROOT } from '../tools/layers.ts';
import { licences, PROGRAM_MODULES } from './dependencies.ts';
import type { Origin } from './origin.ts';
import { type Module, partsOf } from './parts.ts';
import { bundleThreads } from './threads.ts';
import { readableByAll } from './tree.ts';

const PROGRAM = 'dist/program';

/** Packages with native code, and openpgp: `dependencies` of package.json has them, and Node.js finds them. */
const PACKAGES = [/^@node-rs\/bcrypt-/, /^classic-level\/binding/, /^koffi$/, /^openpgp$/];
/** grpc-js needs it only for channelz and load reports. It generates code, which the server forbids. */
const NEVER_LOADED = '@grpc/proto-loader';

export async function buildProgram(origin: Origin): Promise<void> {
  const started = Date.now();
  const modules = new Map<string, Module>();
  let parts: ReadonlyMap<string, string> | undefined;
  const assets = Object.entries(ASSETS).map(([name, path]) => [name, readFileSync(join(ROOT, path), 'utf8')]);
  const bundle = await rolldown({
    cwd: ROOT,
    platform: 'node',
    preserveEntrySignatures: 'allow-extension',
    input: { main: 'cli/src/index.ts' },
    external: [/^node:/, ...PACKAGES, NEVER_LOADED],
    plugins: [
      {
        name: 'native part of classic-level',
        resolveId: (source, importer) =>
          source === './binding' && importer?.includes('/classic-level/')
            ? { id: 'classic-level/binding.js', external: true }
            : undefined,
      },
      {
        name: 'parts',
        moduleParsed: (module) => void modules.set(module.id, module),
        buildEnd() {
          parts = partsOf(modules);
        },
      },
    ],
    transform: {
      define: {
        HOLDFAST_BUILD: JSON.stringify(origin),
        HOLDFAST_ASSETS: JSON.stringify(Object.fromEntries(assets)),
      },
    },
    // The commands are in one file, so most of their imports need not be dynamic.
    checks: { ineffectiveDynamicImport: false },
  });
  const { output } = await bundle.generate({
    format: 'cjs',
    // Keep identifiers, so that a stack trace in a user's log is readable.
    minify: false,
    comments: { legal: true, annotation: false, jsdoc: false },
    dynamicImportInCjs: false,
    chunkFileNames: '[name].js',
    codeSplitting: {
      includeDependenciesRecursively: false,
      groups: [{ debugName: 'parts', name: (id) => parts?.get(id) }],
    },
  });
  await bundle.close();
  const folder = join(ROOT, PROGRAM);
  rmSync(join(ROOT, 'dist'), { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  const chunks = output.map((part) => {
    if (part.type !== 'chunk') throw new Error(`${part.fileName}: the program has no files but code`);
    return part;
  });
  writeParts(folder, chunks);
  const threads = await bundleThreads(PACKAGES);
  for (const { fileName, code } of threads) writeFileSync(join(folder, fileName), asFunction(code));
  writeFileSync(join(folder, 'LICENCES.txt'), licences());
  writeFileSync(
    PROGRAM_MODULES,
    JSON.stringify([...chunks, ...threads].flatMap(({ moduleIds }) => moduleIds)),
  );
  const flags = [...HARDENING_FLAGS, ...V8_FLAGS, '--hash-seed=1', '--random-seed=1'];
  execFileSync(process.execPath, [...flags, join(ROOT, 'packaging', 'compile-main.ts')], {
    // The variables of the builder's shell must not reach the code that the build loads.
    env: {},
    stdio: 'pipe',
    encoding: 'utf8',
  });
  readableByAll(folder);
  for (const [user, others] of Object.entries({
    server: /^commands$/,
    command: /^server$|-main$/,
  })) {
    const sources = [...chunks, ...threads]
      .filter(({ name }) => !others.test(name))
      .flatMap(({ moduleIds }) => moduleIds);
    writeFileSync(join(ROOT, 'dist', `${user}-sources.json`), JSON.stringify(states(sources, started)));
  }
}

/** Writes all parts into one file, with an index of their positions and dependencies. */
function writeParts(folder: string, chunks: readonly OutputChunk[]): void {
  const names = new Set(chunks.map(({ fileName }) => fileName));
  const list: Record<string, unknown> = {};
  let all = '';
  let line = 0;
  for (const { fileName, code, imports } of chunks) {
    const text = asFunction(importingInTurns(code));
    const needs = imports.filter((name) => names.has(name)).map((name) => `./${name}`);
    list[`./${fileName}`] = { text: [all.length, text.length], line, needs };
    all += text;
    line += text.split('\n').length - 1;
  }
  writeFileSync(join(folder, 'program.js'), all);
  writeFileSync(join(folder, 'parts.json'), JSON.stringify(list));
}

/**
 * Rewrites dynamic imports to load one part at a time. The bundler turns each `import()` into a `require`, which would load a
 * part and all its dependencies at once.
 */
function importingInTurns(code: string): string {
  return code.replace(
    /Promise\.resolve\(\)(?=\.then\(\(\) => [^"\n]*require\(("\.\/[^"]+")\))/g,
    'require.inTurns($1)',
  );
}

type State = readonly [path: string, bytes: number, changed: number];

/** Size and time of each file of ours, for `bin/holdfast.cjs`. A file that changed during the build has no size. */
function states(modules: readonly string[], started: number): readonly State[] {
  return [...modules, ...['package-lock.json', ...Object.values(ASSETS)].map((path) => join(ROOT, path))]
    .filter((path) => isAbsolute(path) && !path.includes('/node_modules/'))
    .map((path) => {
      const { size, mtimeMs } = statSync(path);
      return [relative(ROOT, path), mtimeMs < started ? size : -1, mtimeMs];
    });
}

/** Wraps a module in one function for `bin/holdfast.cjs` to load. The text is ASCII, which V8 does not copy. */
function asFunction(code: string): string {
  const ascii = code.replace(
    /[^\0-\x7f]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
  return `(function (exports, require, module, __filename, __dirname) {${ascii}\n});\n`;
}
