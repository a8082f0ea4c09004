/**
 * Names an item that a client has "ended" (revoked or deleted). The request stores a mark under this name, and put-back looks the
 * mark up, so that it does not bring the item back.
 */

import { firstUuid, type MountEntry } from '../mounts/mount.ts';
import { backendOf } from '../mounts/table.ts';

/** A revoked or deleted item. Each `scope`, such as a mount, has its own capacity for marks. */
export type EndedItem = { readonly scope: string; readonly name: string };

/** The index of the last WAL entry that a stranded set shares with this cluster, and the counter of the set's epoch. */
export type Fork = { readonly index: number; readonly epoch: number };

/** The aliases of an item's path, by backend. */
const SYNONYMS: Readonly<Record<string, readonly (readonly [RegExp, string])[]>> = {
  sys: [
    [/^policy\//, 'policies/acl/'],
    [/^storage\/raft\/snapshot-auto\//, 'replication/dr/backup/'],
  ],
  'kv-v2': [[/^(?:data|metadata|delete|destroy)\//, '']],
  identity: [[/^(?:alias|persona)\//, 'entity-alias/']],
  'aws-auth': [
    [/identity-whitelist/, 'identity-accesslist'],
    [/roletag-blacklist/, 'roletag-denylist'],
  ],
};

/**
 * Identifies the item at `path`, which is relative to the mount. Most backends ignore case; for the others, folding it causes at
 * worst a needless conflict.
 */
export function endedItem(mount: MountEntry, path: string): EndedItem {
  const backend = mount.type === 'system' ? 'sys' : backendOf(mount);
  let name = backend.startsWith('kv')
    ? path
    : path
        .toLowerCase()
        .split('/')
        .map((part) => part.trim())
        .filter(Boolean)
        .join('/');
  for (const [synonym, usual] of SYNONYMS[backend] ?? []) name = name.replace(synonym, usual);
  // Requests reach `sys/` through a placeholder for its entry in the mount table.
  const scope = backend === 'sys' ? `sys/${mount.namespace?.id ?? ''}` : firstUuid(mount);
  return { scope, name: `path/${name}` };
}

/**
 * The warning for a revocation or deletion that Vault accepts although nothing matched. It quotes nothing of the request, which
 * may hold a secret.
 */
export function nothingEndedWarning(kind: string): string {
  return `No such ${kind} was found, so nothing was revoked or deleted. If you typed the request, check it for a typo, and check the mount and the namespace.`;
}

/**
 * Identifies a lease ID or prefix, as a client gave it in the namespace with that path. Only a prefix needs `sudo`, so their
 * names differ.
 */
export function endedLease(namespace: string, by: 'id' | 'prefix', given: string): EndedItem {
  return { scope: `leases/${namespace}`, name: `${by}/${given.replace(/\/$/, '')}` };
}
