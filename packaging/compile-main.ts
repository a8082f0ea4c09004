/**
 * Keeps what V8 makes of the built program beside it, in a file named after the release of Node.js: the start is then
 * short for any user, also where nothing can be written. Started by the build with fixed seeds, so that the same program
 * gives the same bytes.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { Script } from 'node:vm';
import { compiledFile } from '@holdfast/server/threads/programs';
import { type Main, rehearse } from './rehearsal.ts';

type Launcher = {
  readonly PARTS: string;
  readonly compile: (name: string) => Script;
  readonly COMPILED: string;
  readonly load: (name: './main.js') => { readonly main: Main };
  readonly loaded: ReadonlyMap<string, { readonly script: Script }>;
};

const { PARTS, COMPILED, compile, load, loaded } = createRequire(import.meta.url)(
  '../bin/holdfast.cjs',
) as Launcher;

// Reading compiled code costs time too. So a part that every start loads keeps only the functions that a start calls.
const folder = mkdtempSync(join(tmpdir(), 'holdfast-'));
process.on('exit', () => rmSync(folder, { recursive: true, force: true }));
// In this home the command finds no token and no settings of the builder.
process.env['HOME'] = folder;
await rehearse(load('./main.js').main, folder);

// The other parts keep all their functions.
setFlagsFromString('--no-lazy');
const parts: Record<string, object> = JSON.parse(readFileSync(PARTS, 'utf8'));
const scripts = Object.keys(parts).map((name) => ({
  name,
  script: loaded.get(name)?.script ?? compile(name),
}));
// A request worker starts under load, and several at once.
const workerFile = join(dirname(PARTS), 'requests.thread');
const worker = new Script(readFileSync(workerFile, 'latin1'));

// V8 takes compiled code only under the flags that it was written under.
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
