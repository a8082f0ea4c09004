/** Counts the tokens that are created, as Vault's `vault.token.creation` does. */

import type { Metrics } from '../../base/env.ts';
import { namespaceLabel, relativeTo } from '../../base/namespace.ts';
import type { Tx } from '../../storage/barrier/store.ts';
import type { TokenEntry } from './token.ts';
import { ttlBucket } from './ttl.ts';

/** Counts `token` when its transaction is committed. `method` is the type of the mount that granted it. */
export function countCreation(tx: Tx, metrics: Metrics, token: TokenEntry, method: string): void {
  const labels = {
    auth_method: method,
    creation_ttl: ttlBucket(token.creationTtlMs),
    mount_point: relativeTo(token.namespace, token.mountPath),
    namespace: namespaceLabel(token.namespace),
    token_type: token.type,
  };
  tx.afterCommit(() => metrics.increment('vault.token.creation', 1, labels));
}
