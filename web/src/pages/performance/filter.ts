/** The mount filter of a secondary: what its form holds, and how it is described. Pure. */
import { sysReplicationPerformancePrimaryPathsFilter } from '@holdfast/api/endpoints/sys-replication-performance';
import type { ShownFilter } from '@holdfast/api/paths-filter';
import { listText } from '../../components/time.ts';

export const PATHS_FILTER = sysReplicationPerformancePrimaryPathsFilter[0];

/** Mode and paths are kept while `isOn` is false, so that clearing the checkbox by mistake loses nothing. */
export type FilterChoice = ShownFilter & { readonly isOn: boolean };

export const NO_FILTER: FilterChoice = { isOn: false, mode: 'deny', paths: [] };

const NAMED_MAX = 5;

/**
 * The most mounts that are preselected. More rows would not all be visible, and nothing should be selected without the user
 * seeing it.
 */
const PROPOSED_MAX = 20;

/**
 * Proposes a filter for a new secondary. It allows the mounts in `paths`, so that a mount created later is not replicated until
 * it is added. With too many mounts, filtering is switched on with nothing selected.
 */
export function proposedFilter(paths: readonly string[]): FilterChoice {
  if (paths.length === 0) return NO_FILTER;
  if (paths.length > PROPOSED_MAX) return { ...NO_FILTER, isOn: true };
  return { isOn: true, mode: 'allow', paths: paths.toSorted() };
}

/** Converts a stored filter into the form's state. The server reports the absence of a filter as `deny` without paths. */
export function choiceOf({ mode, paths }: ShownFilter): FilterChoice {
  return { isOn: mode === 'allow' || paths.length > 0, mode, paths: paths.toSorted() };
}

export function whyIncomplete({ isOn, mode, paths }: FilterChoice): string | undefined {
  return isOn && mode === 'deny' && paths.length === 0
    ? 'Select the mounts to keep from the secondary.'
    : undefined;
}

export function filterText({ mode, paths }: ShownFilter): string {
  if (paths.length === 0) return mode === 'allow' ? 'Only the system mounts' : 'None: all mounts';
  const more = paths.length > NAMED_MAX ? [`${paths.length - NAMED_MAX} more`] : [];
  const names = listText([...paths.slice(0, NAMED_MAX), ...more]);
  return mode === 'allow' ? `Only ${names}` : `All mounts except ${names}`;
}

/** Whether a mount or a namespace reaches the secondary. A listed namespace covers all below it. */
export function replicatedText(
  mode: FilterChoice['mode'],
  paths: readonly string[],
  path: string,
  isNamespace: (path: string) => boolean,
): 'Yes' | 'No' | 'Partly' {
  const isListed = paths.some((other) => other === path || (path.startsWith(other) && isNamespace(other)));
  if (!isListed && isNamespace(path) && paths.some((other) => other.startsWith(path))) return 'Partly';
  return isListed === (mode === 'allow') ? 'Yes' : 'No';
}
