/** The value of `-exclude`, for `operator import` and for the restore of a Vault snapshot. */
import { trimSlashes } from './text.ts';

export type Exclusion = {
  /** The excluded path, with a trailing slash. It covers the item of that name, and all below it. */
  readonly folder: string;
  /** Whether `folder` counts from every namespace, and not only from the root. */
  readonly isEverywhere: boolean;
};

const EVERY_NAMESPACE = /^\*\/(?=.)/;

export function parseExclusion(given: string): Exclusion {
  const folder = `${trimSlashes(given.trim())}/`;
  return { folder: folder.replace(EVERY_NAMESPACE, ''), isEverywhere: EVERY_NAMESPACE.test(folder) };
}
