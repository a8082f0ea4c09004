/** Names what a client has revoked or deleted, the same way for its request and for put-back. */

import { firstUuid, type MountEntry } from '../mounts/mount.ts';
import { backendOf } from '../mounts/table.ts';

/** Each `scope`, such as a mount, has its own room for marks. */
export type Ended = { readonly scope: string; readonly name: string };

/** The index of the last WAL entry that a stranded set shares with this cluster, and the counter of the set's epoch. */
export type Fork = { readonly index: number; readonly epoch: number };

/** By backend: other paths of the same item. */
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

/** `path` counts from the mount. Most backends ignore case, and for the others that costs at worst a needless conflict. */
export function endedItem(mount: MountEntry, path: string): Ended {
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
  // Requests reach `sys/` through a stand-in for its entry in the mount table.
  const scope = backend === 'sys' ? `sys/${mount.namespace?.id ?? ''}` : firstUuid(mount);
  return { scope, name: `path/${name}` };
}

/** The warning of a request that Vault accepts although it ends nothing. It repeats nothing of the request, which may hold a secret. */
export function nothingEnded(kind: string): string {
  return `No such ${kind} was found, so nothing was revoked or deleted. If you typed the request, check it for a typo, and check the mount and the namespace.`;
}

/** A lease ID or prefix, as a client gave it in the namespace with that path. Only a prefix needs `sudo`, so their names differ. */
export function endedLease(namespace: string, by: 'id' | 'prefix', given: string): Ended {
  return { scope: `leases/${namespace}`, name: `${by}/${given.replace(/\/$/, '')}` };
}
