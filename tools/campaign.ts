/**
 * The seed and the size of a campaign, which is a file named `*.campaign.test.ts`. Both are fixed in the gate. The proof or the search
 * runs the file at a larger size with a new seed, and resumes it at the first top-level test that has not passed.
 */

/** The options of the command line that campaigns obey. `npm run search -- --help` describes them. */
export type Options = {
  readonly count?: number;
  readonly setup?: string;
  readonly 'real-crypto'?: boolean;
  readonly keep?: boolean;
  readonly anywhere?: boolean;
  readonly case?: readonly string[];
  readonly workers?: number;
  readonly history?: string;
  readonly steps?: string;
  readonly length?: number;
  readonly cover?: boolean;
  readonly shrink?: boolean;
  readonly secrets?: number;
  readonly build?: string;
};

/** A campaign that the command line names. Without `cases` it runs those that it runs by default. */
export type Asked = Options & { readonly cases: readonly string[] };

export const IS_PROOF: boolean = (process.env['HOLDFAST_TEST_PURPOSE'] ?? 'gate') !== 'gate';

export const SEED: number = Number(process.env['HOLDFAST_TEST_SEED'] ?? 1);

/** Undefined unless this campaign is named. */
export const ASKED: Asked | undefined = JSON.parse(process.env['HOLDFAST_TEST_ASKED'] ?? '{}').asked;

const IS_FULL = process.env['HOLDFAST_TEST_FULL'] === 'true';

/** Whether the search has no time for another part. Its length is then the same on every machine, and a faster one tries more. */
export function isOutOfTime(): boolean {
  return !IS_FULL && ASKED === undefined && Date.now() > Number(process.env['HOLDFAST_TEST_LAST_START']);
}

/** `full` is the size for `--full`, where the proof has no time for it. */
export function sized<T>(sizes: { readonly gate: T; readonly proof: T; readonly full?: T }): T {
  if (!IS_PROOF) return sizes.gate;
  return IS_FULL ? (sizes.full ?? sizes.proof) : sizes.proof;
}

/** Returns one of every `stride` cases, which the seed selects; with `--full`, all of them. */
export function sampleOf<T>(cases: readonly T[], stride: number): readonly T[] {
  return IS_FULL ? cases : cases.filter((_, at) => (at + 1) % stride === SEED % stride);
}

/** The cases that the command line names, or else `byDefault`. */
export function casesAmong<T extends { readonly name: string }>(
  all: readonly T[],
  byDefault: readonly T[] = all,
): readonly T[] {
  const names = ASKED?.cases ?? [];
  return names.length === 0 ? byDefault : all.filter(({ name }) => names.includes(name));
}
