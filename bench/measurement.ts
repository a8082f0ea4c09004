/** The types that a measurement declares, and the context that it runs with. */
import type { Figure } from './results/figure.ts';

/** Every size that a flag can set: its meaning, and its value under `--tiny`. */
export const SIZES = {
  rounds: { means: 'turns of each side', tiny: 1 },
  losses: { means: 'sudden losses of a site', tiny: 1 },
  seconds: { means: 'length of one turn under load', tiny: 1 },
  turns: { means: 'most turns of load beside one backup', tiny: 1000 },
  secrets: { means: 'KV v2 secrets of 300 bytes', tiny: 300 },
  records: { means: 'records that a secondary lacks', tiny: 300 },
  rate: { means: 'requests a second', tiny: 50 },
  connections: { means: 'connections of the load', tiny: 4 },
  namespaces: { means: 'namespaces', tiny: 20 },
  rest: { means: 'seconds without requests', tiny: 1 },
  mounts: { means: 'KV mounts', tiny: 30 },
  tokens: { means: 'tokens with leases', tiny: 100 },
  certificates: { means: 'stored certificates', tiny: 100 },
  policies: { means: 'policies, each with a token', tiny: 30 },
  secondaries: { means: 'live and dead secondaries', tiny: 2 },
  subscribers: { means: 'event subscribers, each with its own secret', tiny: 20 },
  keys: { means: 'secrets in one LIST', tiny: 100 },
  days: { means: 'days of backups', tiny: 1 },
  entities: { means: 'identity entities', tiny: 50 },
} as const;

export type SizeName = keyof typeof SIZES;
export type Sizes = Readonly<Partial<Record<SizeName, number>>>;

export type Settings = {
  /** The folder that keeps data sets between runs. */
  readonly data: string;
  /** A server with Vault's API that takes OpenBao's place. */
  readonly peer: string | undefined;
  /** Whether the peers are left out. */
  readonly alone: boolean;
  /** Whether the sizes are too small to compare with the targets. */
  readonly tiny: boolean;
  /** Parts of the names of the cases to run, with | between them. */
  readonly only: string;
  /** The folder for CPU profiles. */
  readonly profile: string | undefined;
};

/** Lists of processors, as `taskset` takes them. */
export type Cores = {
  readonly server: string;
  readonly load: string;
  /** Two cores for a server. On a two-core machine, one of them is shared with the load generator. */
  readonly two: string;
};

export type Run = Settings & {
  readonly cores: Cores;
  readonly commit: string;
  /** A folder on the file system of the data sets. It is deleted when the measurement ends. */
  readonly scratch: string;
  /** Stops what the measurement started, also after a failure or a signal. */
  readonly cleanup: AsyncDisposableStack;
  say(progress: string): void;
  report(figure: Figure): void;
};

export type Measurement<Name extends SizeName = SizeName> = {
  readonly about: string;
  /** The sizes that it takes, with their defaults. */
  readonly sizes: Sizes;
  /** Installs programs and fills data sets: slow work that needs no quiet machine. */
  prepare?(run: Run, sizes: Readonly<Record<Name, number>>): unknown;
  measure(run: Run, sizes: Readonly<Record<Name, number>>): Promise<void>;
};

/** Declares a measurement, typed so that it can read only the sizes that it lists. */
export function measurement<Name extends SizeName>(
  declared: Measurement<Name> & { readonly sizes: Readonly<Record<Name, number>> },
): Measurement {
  return declared;
}

/** Returns the cases that `--only` selects. */
export function chosen<Case extends { readonly name: string }>(run: Run, cases: readonly Case[]): Case[] {
  const found = cases.filter(({ name }) => run.only.split('|').some((part) => name.includes(part)));
  if (found.length > 0) return found;
  throw new Error(`--only ${run.only} fits none of: ${cases.map(({ name }) => name).join('; ')}`);
}
