/**
 * Decides which new series the registry may keep. Those named after a namespace, mount or quota are chosen by callers. Together
 * they get only a part of the registry, which tenants share, so the server's own series always fit.
 */
import type { Labels } from '@holdfast/core/base/env';
import { type Owner, ownerOfPath, type Release, Shares } from '@holdfast/core/base/shares';

export const METRICS_SERIES_MAX = 10_000;
const LABELLED_SERIES_MAX = 6500;
const ROUTE_SERIES_MAX = 1500;
export const CHOSEN_SERIES_MAX: number = LABELLED_SERIES_MAX + ROUTE_SERIES_MAX;
/** The longest label value, and the longest name, of a series that callers choose. */
export const CHOSEN_LENGTH_MAX = 256;

/** Stands for the names and label values that got no series. */
const OVERFLOW = '_overflow';
/** The latency of a mount. The name ends in the mount's path. */
const ROUTE = /^(vault\.route\.\w+\.)(.*)$/s;

export class SeriesBudget {
  readonly #labelled = new Shares(LABELLED_SERIES_MAX);
  readonly #routes = new Shares(ROUTE_SERIES_MAX);
  readonly #own = new Shares();

  /** Takes the place of a new series, or returns undefined if it gets none. */
  take(name: string, labels: Labels): Release | undefined {
    const owner = chooserOf(name, labels);
    if (owner === undefined) {
      const held = this.#own.held() + this.#labelled.held() + this.#routes.held();
      return held < METRICS_SERIES_MAX ? this.#own.add([]) : undefined;
    }
    if (isTooLong(name, labels)) return undefined;
    return (ROUTE.test(name) ? this.#routes : this.#labelled).take(owner);
  }
}

/**
 * Returns who chose the name or labels of a series, or undefined if it is the server's own. In the root namespace each metric
 * counts as a tenant.
 */
export function chooserOf(name: string, labels: Labels = {}): Owner | undefined {
  const { namespace, mount_point: mount } = labels;
  const path = ROUTE.exec(name)?.[2] ?? (namespace === undefined ? mount : `${namespace}/`);
  if (path === undefined)
    return name.startsWith('vault.quota.') && labels['name'] !== OVERFLOW ? [name] : undefined;
  if (path === OVERFLOW || (path === `${OVERFLOW}/` && isFolded(labels))) return undefined;
  return path === 'root/' ? [name] : ownerOfPath(path).slice(0, 1);
}

export function isTooLong(name: string, labels: Labels = {}): boolean {
  return [name, ...Object.values(labels)].some(({ length }) => length > CHOSEN_LENGTH_MAX);
}

/** The one series of a metric that adds up the measurements which got no series of their own. */
export function overflowOf(name: string, labels: Labels): { readonly name: string; readonly labels: Labels } {
  return {
    name: name.replace(ROUTE, `$1${OVERFLOW}`),
    labels: Object.fromEntries(Object.keys(labels).map((label) => [label, OVERFLOW])),
  };
}

function isFolded(labels: Labels): boolean {
  return Object.values(labels).every((value) => value === OVERFLOW);
}
