/**
 * Records how a cluster was initialized if it is meant to run without a root token: as part of a deployment whose configuration
 * files were generated, or by a node that initialized itself from its configuration file. `operator import` then protects its
 * operators' access. Only the first commit writes the entry. It is replicated and restored together with the logins and policies.
 */
import { getJson, putJson } from '../barrier/json-entry.ts';
import type { ReadTx, Tx } from '../barrier/store.ts';

export type Setup = 'generated' | 'self-initialized';

const KEY = 'shared/core/setup';

export function putSetup(tx: Tx, kind: Setup): void {
  putJson(tx, KEY, { kind });
}

/** Undefined after a plain initialization. `tx` is in the root namespace. */
export async function getSetup(tx: ReadTx): Promise<Setup | undefined> {
  return (await getJson<{ readonly kind: Setup }>(tx, KEY))?.kind;
}
