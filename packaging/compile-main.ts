/**
 * Writes V8's code cache next to the built program, in a file named after the Node.js release. Startup is then fast for any user,
 * even on a read-only file system. The build runs this with fixed seeds, so that the output is reproducible. V8 numbers functions
 * in the order in which it compiles them, so nothing here may wait for a timer or for I/O.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { Script } from 'node:vm';
import { compiledFile } from '@holdfast/server/threads/programs';

type Launcher = {
  readonly PARTS: string;
  readonly compile: (name: string) => Script;
  readonly COMPILED: string;
  readonly load: (name: string) => unknown;
  readonly loaded: ReadonlyMap<string, { readonly script: Script }>;
};

const { PARTS, COMPILED, compile, load, loaded } = createRequire(import.meta.url)(
  '../bin/holdfast.cjs',
) as Launcher;

/** The parts that nearly every start loads, with those that they need. */
const AT_START = /^\.\/(?:main|commands|server|server-src-raft-open-ts|.*handlers.*)\.js$/;

const parts: Record<string, object> = JSON.parse(readFileSync(PARTS, 'utf8'));
// Reading compiled code costs time too. So these keep only the functions that loading them calls.
for (const name of Object.keys(parts)) if (AT_START.test(name)) load(name);

// The other parts keep all their functions.
setFlagsFromString('--no-lazy');
const scripts = Object.keys(parts).map((name) => ({
  name,
  script: loaded.get(name)?.script ?? compile(name),
}));
// A request worker starts under load, and several at once.
const workerFile = join(dirname(PARTS), 'requests.thread');
const worker = new Script(readFileSync(workerFile, 'latin1'));

// V8 accepts a code cache only under the flags that it was written with.
for (const flag of ['--lazy', '--hash-seed=0', '--random-seed=0']) setFlagsFromString(flag);
let length = 0;
const codes = scripts.map(({ name, script }) => {
  const code = script.createCachedData();
  parts[name] = { ...parts[name], code: [length, code.length] };
  length += code.length;
  return code;
});
writeFileSync(COMPILED, Buffer.concat(codes));
writeFileSync(compiledFile(workerFile), worker.createCachedData());
writeFileSync(PARTS, JSON.stringify(parts));
process.exit(0);
