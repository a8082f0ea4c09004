import type { Setup } from '../world/scenario.ts';

/** In place of a profile: the generated histories. */
export const HISTORIES = 'histories';

/** One place of the source that is changed. */
export type Edit = {
  /** Below core/src, or from `server/src` on. */
  readonly file: string;
  /** Occurs exactly once in the file. */
  readonly find: string;
  readonly replace: string;
};

/** A bug that somebody might write, as a change of the source. */
export type Mutant = Edit & {
  readonly name: string;
  /** Other places: where one check stands behind another, both must go before anything can be noticed. */
  readonly also?: readonly Edit[];
  /** What a reader should know: which promise it breaks. */
  readonly breaks: string;
  /** Worlds in which it is looked for; swarm when absent. */
  readonly profile?: string;
  /** How their servers run; on rows when absent. */
  readonly setup?: Setup;
};

/** From the root of the repository. */
export function sourceOf({ file }: Edit): string {
  return file.startsWith('server/src/') ? file : `core/src/${file}`;
}
