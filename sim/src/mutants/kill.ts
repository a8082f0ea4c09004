/** Runs the simulation against a mutant, in a process of its own. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { fileURLToPath } from 'node:url';
import type { Mutant } from './mutant.ts';

const HUNT = fileURLToPath(new URL('./hunt-main.ts', import.meta.url));
const APPLY = new URL('./apply.ts', import.meta.url).href;
const KILLS = fileURLToPath(new URL('../../mutants/kills.json', import.meta.url));

/** What Node has compiled before, by its text: a third of the time of a short run. */
const COMPILED = fileURLToPath(new URL('../../../node_modules/.cache/sim', import.meta.url));

export type Kill = { readonly seed: number; readonly invariant: string };

/** The seed that is known to kill each mutant, by its name. */
export function knownKills(): Readonly<Record<string, Kill>> {
  return JSON.parse(readFileSync(KILLS, 'utf8')) as Record<string, Kill>;
}

export function keepKill({ name }: Mutant, kill: Kill): void {
  const sorted = Object.entries({ ...knownKills(), [name]: kill }).sort(([a], [b]) => (a < b ? -1 : 1));
  writeFileSync(KILLS, `${JSON.stringify(Object.fromEntries(sorted), null, 2)}\n`);
}

/**
 * The first of the seeds `from` to `to` of `profile` that fails with `mutant`; undefined when all are well. Rejects if the mutant ends
 * the process: no check has detected it then, so it must be written better.
 */
export async function killBetween(
  mutant: Mutant,
  from: number,
  to: number,
  profile: string,
): Promise<Kill | undefined> {
  const args = ['--import', APPLY, HUNT, profile, mutant.setup ?? 'rows', `${from}`, `${to}`];
  const env = { ...process.env, NODE_COMPILE_CACHE: COMPILED, HOLDFAST_SIM_MUTANT: mutant.name };
  const child = spawn(process.execPath, args, { env, stdio: ['ignore', 'pipe', 'pipe'] });
  const [result, errors] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')]);
  if (result === '') throw new Error(`mutant ${mutant.name}: ${errors.slice(-600)}`);
  return JSON.parse(result).kill;
}
