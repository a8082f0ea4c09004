/** Runs the simulation against each mutant: it must fail within so many worlds. */
import { spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { PROFILES } from '../profiles.ts';
import { inParallel } from '../workers.ts';
import { MUTANTS } from './all.ts';
import { HISTORIES, type Mutant } from './mutant.ts';

const MAIN = fileURLToPath(new URL('../main.ts', import.meta.url));
const HISTORIES_MAIN = fileURLToPath(new URL('../histories/main.ts', import.meta.url));
const APPLY = new URL('./apply.ts', import.meta.url).href;
const KILLS = fileURLToPath(new URL('../../mutants/kills.json', import.meta.url));

/** What Node has compiled before, by its text: a third of the time of a short run. */
const COMPILED = fileURLToPath(new URL('../../../node_modules/.cache/sim', import.meta.url));

/** A mutant that no world notices within so many is a hole in the checks. */
export const KILL_SEEDS_MAX = 500;

export type Kill = { readonly seed: number; readonly invariant: string };

/** The seed that is known to kill each mutant, by its name. */
export function knownKills(): Readonly<Record<string, Kill>> {
  return JSON.parse(readFileSync(KILLS, 'utf8')) as Record<string, Kill>;
}

export function keepKills(kills: Readonly<Record<string, Kill>>): void {
  const sorted = Object.fromEntries(Object.entries(kills).sort(([a], [b]) => (a < b ? -1 : 1)));
  writeFileSync(KILLS, `${JSON.stringify(sorted, null, 2)}\n`);
}

/** The first of the worlds `from` to `to` of its profile that fails with `mutant`; undefined when all are well. */
export async function killBetween(
  mutant: Mutant,
  from: number,
  to: number,
  profile: string = mutant.profile ?? 'swarm',
): Promise<Kill | undefined> {
  const command =
    profile === HISTORIES
      ? [HISTORIES_MAIN, '--shrink', '0']
      : [MAIN, '--jobs', '1', '--profile', profile, '--setup', mutant.setup ?? 'rows'];
  const args = ['--import', APPLY, ...command, '--fail-fast', '--seeds', `${from}..${to}`];
  const { code, output } = await run(args, { HOLDFAST_SIM_MUTANT: mutant.name });
  const found = /^seed (\d+) \([^)]*\): (\w+) /m.exec(output);
  if (found !== null) return { seed: Number(found[1]), invariant: String(found[2]) };
  // A mutant that ends the process is dead too, but not by a check: it must be written better.
  if (code !== 0) throw new Error(`mutant ${mutant.name}: ${output.slice(-600)}`);
  return undefined;
}

/** Looks for the death of each mutant, its known seed first; writes down what was found. */
export async function killAll(
  names: readonly string[],
  say: (line: string) => void,
  seedsMax: number,
): Promise<boolean> {
  const kills: Record<string, Kill> = { ...knownKills() };
  let survivors = 0;
  await inParallel(chosen(names), async (mutant) => {
    const known = kills[mutant.name];
    let kill = known === undefined ? undefined : await killBetween(mutant, known.seed, known.seed);
    kill ??= await killBetween(mutant, 1, seedsMax);
    const where = mutant.profile ?? 'swarm';
    if (kill === undefined) {
      survivors += 1;
      delete kills[mutant.name];
      say(`SURVIVED  ${mutant.name.padEnd(34)} ${seedsMax} worlds of ${where}`);
    } else {
      kills[mutant.name] = kill;
      say(
        `killed    ${mutant.name.padEnd(34)} by ${kill.invariant.padEnd(4)} in world ${kill.seed} of ${where}`,
      );
    }
    keepKills(kills);
  });
  return survivors === 0;
}

/** Worlds of each profile in which a mutant is looked for that nobody knows yet. */
const SEEDS_ANYWHERE = 12;

/** For a mutant that is being written: which profiles notice it soonest. Writes nothing down. */
export async function killAnywhere(names: readonly string[], say: (line: string) => void): Promise<boolean> {
  let survivors = 0;
  await inParallel(chosen(names), async (mutant) => {
    for (const profile of [mutant.profile ?? 'swarm', ...Object.keys(PROFILES)]) {
      const kill = await killBetween(mutant, 1, SEEDS_ANYWHERE, profile);
      if (kill === undefined) continue;
      say(
        `killed    ${mutant.name.padEnd(34)} by ${kill.invariant.padEnd(4)} in world ${kill.seed} of ${profile}`,
      );
      return;
    }
    survivors += 1;
    say(`SURVIVED  ${mutant.name.padEnd(34)} ${SEEDS_ANYWHERE} worlds of every profile`);
  });
  return survivors === 0;
}

function chosen(names: readonly string[]): readonly Mutant[] {
  return MUTANTS.filter(({ name }) => names.length === 0 || names.includes(name));
}

function run(
  args: readonly string[],
  environment: Readonly<Record<string, string>>,
): Promise<{ readonly code: number; readonly output: string }> {
  return new Promise((resolve, reject) => {
    const env = { ...process.env, NODE_NO_WARNINGS: '1', NODE_COMPILE_CACHE: COMPILED, ...environment };
    const child = spawn(process.execPath, args, { env, stdio: ['ignore', 'pipe', 'pipe'] });
    let output = '';
    const take = (chunk: Buffer) => {
      output = (output + chunk.toString('utf8')).slice(-20_000);
    };
    child.stdout.on('data', take);
    child.stderr.on('data', take);
    child.on('error', reject);
    child.on('close', (code) => resolve({ code: code ?? 1, output }));
  });
}
