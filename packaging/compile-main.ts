/**
 * Keeps what V8 makes of the built program beside it, in a folder named after the release of Node.js: the start is then
 * short for any user, also where nothing can be written. Started by the build with fixed seeds, so that the same program
 * gives the same bytes.
 */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { Script } from 'node:vm';
import { type Main, rehearse } from './rehearsal.ts';

type Launcher = {
  readonly PROGRAM: string;
  readonly COMPILED: string;
  readonly load: (name: './main.js') => { readonly main: Main };
  readonly loaded: ReadonlyMap<string, { readonly script: Script }>;
};

const { PROGRAM, COMPILED, load, loaded } = createRequire(import.meta.url)('../bin/holdfast.cjs') as Launcher;

// Reading compiled code costs time too. So a part that every start loads keeps only the functions that a start calls.
const folder = mkdtempSync(join(tmpdir(), 'holdfast-'));
process.on('exit', () => rmSync(folder, { recursive: true, force: true }));
// In this home the command finds no token and no settings of the builder.
process.env['HOME'] = folder;
await rehearse(load('./main.js').main, folder);

// The other parts keep all their functions.
setFlagsFromString('--no-lazy');
const scripts = readdirSync(PROGRAM)
  .filter((name) => name.endsWith('.js'))
  .map((name) => {
    const filename = join(PROGRAM, name);
    const script =
      loaded.get(`./${name}`)?.script ?? new Script(readFileSync(filename, 'latin1'), { filename });
    return { name, script };
  });

// V8 takes compiled code only under the flags that it was written under.
for (const flag of ['--lazy', '--hash-seed=0', '--random-seed=0']) setFlagsFromString(flag);
mkdirSync(COMPILED);
for (const { name, script } of scripts) writeFileSync(join(COMPILED, name), script.createCachedData());
process.exit(0);
