/** Turns the arguments of `npm run bench` into the list of measurements to run. A mistake throws before anything runs. */
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { GROUPS, MANUAL, MEASUREMENTS } from './catalogue.ts';
import { type Settings, SIZES, type SizeName, type Sizes } from './measurement.ts';

export type Step = { readonly name: string; readonly sizes: Sizes };

export type Plan = {
  readonly kind: 'list' | 'show' | 'prepare' | 'measure';
  readonly steps: readonly Step[];
  readonly settings: Settings;
  readonly json: string;
  readonly svg: string | undefined;
  readonly limitS: number;
};

// The keys of a literal are exactly those of its type.
const SIZE_NAMES = Object.keys(SIZES) as readonly SizeName[];
const DATA = join(tmpdir(), 'holdfast-bench');
/** One day. Node.js timers overflow after 24 days. */
const LIMIT_S_MAX = 86_400;

export const USAGE = `npm run bench -- [NAME...] [FLAGS]

Runs the named measurements or groups; by default the group "targets", which includes "speed". bench/README.md has the method.

  --list            names the measurements and groups, with their default sizes
  --prepare         only installs the peers and fills the data sets
  --show            only prints the table of the JSON file, and draws --svg
  --json FILE       adds the results to this file (default: results.json in the data folder)
  --svg FILE        draws the results of the JSON file against their targets
  --data FOLDER     keeps the data sets (default: ${DATA})
  --alone           leaves out the peers
  --peer PROGRAM    a server in the place of OpenBao or Vault, such as another version of Holdfast
  --only TEXT       in a measurement with several cases, only those that have this text in their name
  --profile FOLDER  keeps a CPU profile of each Holdfast server that stops cleanly
  --limit SECONDS   gives up a measurement after this time, its preparation aside (default: 7200)
  --tiny            the smallest sizes: shows that a measurement works, and judges no target

Sizes take 5000, 200k or 1m. A list such as 200k,1m runs the measurement once for each.

${SIZE_NAMES.map((name) => `  ${`--${name} N`.padEnd(18)}${SIZES[name].means}`).join('\n')}`;

/** Parses the arguments into a plan. Paths are relative to `cwd`. */
export function planOf(args: readonly string[], cwd: string): Plan {
  const [flag, text] = [{ type: 'boolean' }, { type: 'string' }] as const;
  const sizes = Object.fromEntries(SIZE_NAMES.map((name) => [name, text])) as Record<SizeName, typeof text>;
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      ...{ list: flag, prepare: flag, show: flag, alone: flag, tiny: flag },
      ...{ json: text, svg: text, data: text, peer: text, only: text, profile: text, limit: text },
      ...sizes,
    },
  });
  const [kind = 'measure', other] = (['list', 'show', 'prepare'] as const).filter((name) => values[name]);
  if (other !== undefined) throw new Error(`--${kind} and --${other} exclude each other`);
  if (values.alone && values.peer !== undefined) throw new Error('--alone and --peer exclude each other');
  const names = [...new Set((positionals.length > 0 ? positionals : ['targets']).flatMap(namesOf))];
  const steps = names.flatMap((name) =>
    stepsOf(
      name,
      { ...MEASUREMENTS.get(name)?.sizes, ...(positionals.includes('manual') && MANUAL[name]) },
      values,
      values.tiny === true,
    ),
  );
  for (const size of SIZE_NAMES) {
    if (values[size] !== undefined && !steps.some((step) => size in step.sizes))
      throw new Error(`--${size} is no size of ${names.join(', ')}`);
  }
  const path = (given: string | undefined) => (given === undefined ? undefined : resolve(cwd, given));
  const data = path(values.data) ?? DATA;
  return {
    kind,
    steps,
    settings: {
      data,
      peer: path(values.peer),
      alone: values.alone === true,
      tiny: values.tiny === true,
      only: values.only ?? '',
      profile: path(values.profile),
    },
    json: path(values.json) ?? join(data, 'results.json'),
    svg: path(values.svg),
    limitS: Math.min(countOf('limit', values.limit ?? '7200'), LIMIT_S_MAX),
  };
}

function namesOf(word: string): readonly string[] {
  const names = MEASUREMENTS.has(word) ? [word] : GROUPS.get(word);
  if (names !== undefined) return names;
  const known = [...MEASUREMENTS.keys(), ...GROUPS.keys()].join(', ');
  throw new Error(`${word} is no measurement and no group; the names are ${known}`);
}

function stepsOf(
  name: string,
  defaults: Sizes,
  given: Partial<Record<SizeName, string>>,
  tiny: boolean,
): readonly Step[] {
  let all: readonly Sizes[] = [{}];
  for (const size of SIZE_NAMES) {
    const usual = defaults[size];
    if (usual === undefined) continue;
    const asked = given[size]?.split(',').map((text) => countOf(size, text));
    const counts = asked ?? [tiny ? SIZES[size].tiny : usual];
    all = all.flatMap((sizes) => counts.map((count) => ({ ...sizes, [size]: count })));
  }
  return all.map((sizes) => ({ name, sizes }));
}

function countOf(flag: string, text: string): number {
  const [, digits, unit = ''] = /^([1-9]\d{0,8})([km]?)$/.exec(text.toLowerCase()) ?? [];
  if (digits === undefined) throw new Error(`--${flag} takes a count such as 3, 200k or 1m, not "${text}"`);
  return Number(digits) * ({ k: 1e3, m: 1e6 }[unit] ?? 1);
}
