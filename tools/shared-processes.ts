/** Lets files of in-memory tests share a process. Loading and warming up the core takes longer than most of its test files run. */
import { readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { suite } from 'node:test';
import { pathToFileURL } from 'node:url';
import { ROOT } from './layers.ts';

/** A changed global would reach the tests of other files. */
const NEEDS_OWN_PROCESS = /\bglobalThis\b/;

export function mayShareProcess(file: string): boolean {
  return !NEEDS_OWN_PROCESS.test(readFileSync(resolve(ROOT, file), 'utf8'));
}

/** Deals `files` into at most `count` groups. Neighbors cost alike, so the groups take about the same time. */
export function groupsOf(files: readonly string[], count: number): readonly (readonly string[])[] {
  return [...Map.groupBy(files, (_, at) => at % count).values()];
}

/** Writes a module into `folder` that loads `files`. */
export function moduleFor(files: readonly string[], folder: string): string {
  const module = join(folder, `${files[0]?.replaceAll('/', '-')}.mjs`);
  const loader = JSON.stringify(import.meta.url);
  writeFileSync(module, `import { load } from ${loader};\nawait load(${JSON.stringify(files)});\n`);
  return module;
}

/** Loads each file as a suite of its name, so that its hooks reach no other file, and a failure to load stops no other. */
export async function load(files: readonly string[]): Promise<void> {
  const require = createRequire(import.meta.url);
  const waiting: string[] = [];
  for (const file of files) {
    suite(file, () => {
      try {
        require(resolve(ROOT, file));
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'ERR_REQUIRE_ASYNC_MODULE') throw error;
        waiting.push(file);
      }
    });
  }
  // A module that awaits at its top level can only be imported, and so declares its tests outside of the suite.
  for (const file of waiting) await import(pathToFileURL(resolve(ROOT, file)).href);
}
