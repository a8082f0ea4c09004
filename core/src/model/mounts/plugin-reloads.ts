/**
 * The latest requests to reload plugins on all clusters. They replicate, and the active node of each cluster performs those that
 * are new to it.
 */
import { getFrozenJson, putJson } from '../../storage/barrier/json-entry.ts';
import { inNamespace } from '../../storage/barrier/namespace-view.ts';
import type { ReadTx, Tx } from '../../storage/barrier/store.ts';
import type { CatalogKind } from './external-plugins.ts';

/** The plugins or mounts to reload. An absent field selects all. */
export type ReloadSelection = {
  /** '' is the root namespace. */
  readonly namespaceId?: string;
  readonly kind?: CatalogKind;
  readonly name?: string;
  /** UUIDs. */
  readonly mounts?: readonly string[];
};

export type Reload = ReloadSelection & { readonly id: string };

const KEY = 'shared/core/plugins/reloads';
const RELOADS_MAX = 32;
/** Limits the number of mounts, so that all reloads fit into one entry. */
export const RELOAD_MOUNTS_MAX = 256;

export async function globalReloads(tx: ReadTx): Promise<readonly Reload[]> {
  return (await getFrozenJson<readonly Reload[]>(tx, KEY)) ?? [];
}

/** Appends a reload. When the list is full, the oldest reload of the same namespace is dropped, or else the oldest of all. */
export async function addGlobalReload(tx: Tx, reload: Reload): Promise<void> {
  const kept = [...(await globalReloads(tx))];
  const own = kept.findIndex(({ namespaceId }) => namespaceId === reload.namespaceId);
  if (kept.length >= RELOADS_MAX) kept.splice(Math.max(own, 0), 1);
  putJson(inNamespace(tx, undefined), KEY, [...kept, reload]);
}
