/** The storage keys of `sys/`: every replicated entry that belongs to no other mount. */

import { CUBBYHOLE_ROWS } from '../../backends/engines/cubbyhole/storage-keys.ts';
import type { Backend } from '../../model/logical/backend.ts';
import { type KeyTable, keyTable } from '../../model/logical/key-table.ts';
import { backendAt } from '../../model/mounts/catalog.ts';
import type { MountEntry } from '../../model/mounts/mount.ts';

const KEYRING = {
  kind: 'keyring',
  path: 'rotate',
  staysLost:
    'This cluster has had a new encryption key since, and the stranded set keeps the lost keyring, so a lost rotation needs no repeat.',
};

/**
 * The key table of `sys/`. Each row has a key or prefix, its class, and how a stranded write to it is handled. With `putBack:
 * 'kernel'` a built-in rule puts it back. Otherwise it is reported under `path`, and `staysLost` tells the operator what to do.
 * The class `grant` is for entries that give access, `setting` for configuration, `ephemeral` for entries that expire, and
 * `cluster` for the cluster's own state.
 */
export const systemKeys: KeyTable = keyTable([
  { keys: 'shared/core/policy/acl/', class: 'grant', putBack: 'kernel' },
  { keys: 'shared/core/policy/password/', class: 'setting', putBack: 'kernel' },
  { keys: 'shared/core/plugins/catalog/', class: 'setting', putBack: 'kernel' },
  { keys: 'shared/core/plugins/pins/', class: 'setting', putBack: 'kernel' },
  { keys: 'shared/core/plugins/reloads', class: 'cluster', path: 'plugins/reload/backend' },
  { keys: 'shared/core/quotas/config', class: 'setting', putBack: 'kernel' },
  { keys: 'shared/core/quotas/rate-limit/', class: 'setting', putBack: 'kernel' },
  { keys: 'local/core/quotas/rate-limit/', class: 'setting', putBack: 'kernel' },
  { keys: 'shared/core/quotas/lease-count/', class: 'setting', putBack: 'kernel' },
  { keys: 'local/core/quotas/lease-count/', class: 'setting', putBack: 'kernel' },
  { keys: 'shared/core/audit', class: 'setting', putBack: 'kernel' },
  { keys: 'local/core/audit', class: 'setting', putBack: 'kernel' },
  { keys: 'shared/core/audited-headers', class: 'setting', putBack: 'kernel' },
  { keys: 'shared/core/cors', class: 'setting', putBack: 'kernel' },
  { keys: 'shared/core/ui-headers', class: 'setting', putBack: 'kernel' },
  { keys: 'shared/core/group-policy-any', class: 'setting', putBack: 'kernel' },
  { keys: 'shared/core/rotation-config', class: 'setting', putBack: 'kernel' },

  { keys: 'local/token/id/', class: 'ephemeral', putBack: 'kernel' },
  { keys: 'local/token/imported/batch-keys', class: 'cluster', putBack: 'kernel' },
  { keys: 'local/token/on-call-expiry', class: 'cluster', path: '/auth/token/lookup' },
  { keys: 'local/token/', class: 'cluster', path: '/auth/token/lookup' },
  ...CUBBYHOLE_ROWS,
  {
    keys: 'local/core/wrapping/jwtkey',
    class: 'cluster',
    kind: 'token',
    path: 'wrapping/pubkey',
    staysLost:
      'The key that signs wrapping tokens in JWT form is generated again at first use. The tokens that it signed are lost too.',
  },
  // The ID of a token's lease ends with "h" and the storage ID of that token.
  {
    keys: 'local/lease/id/',
    names: /\/h[0-9a-f]{64}(?:\.\w{5,6})?$/,
    class: 'ephemeral',
    path: '/auth/token/lookup',
  },
  { keys: 'local/lease/id/', class: 'ephemeral', putBack: 'kernel' },
  { keys: 'local/lease/grace', class: 'ephemeral', path: 'replication/dr/grace' },
  { keys: 'local/lease/', class: 'ephemeral', path: 'leases' },
  { keys: 'local/core/locked-users/', class: 'ephemeral', putBack: 'kernel' },

  { keys: 'shared/core/namespaces/child/', class: 'cluster', putBack: 'kernel' },
  { keys: 'shared/core/namespaces/', class: 'cluster', path: 'namespaces' },
  { keys: 'shared/core/mounts', class: 'cluster', putBack: 'kernel' },
  { keys: 'local/core/mounts', class: 'cluster', putBack: 'kernel' },
  { keys: 'shared/core/mounts-pages/', class: 'cluster', putBack: 'kernel' },
  { keys: 'local/core/mounts-pages/', class: 'cluster', putBack: 'kernel' },
  { keys: 'shared/core/auth', class: 'cluster', putBack: 'kernel' },
  { keys: 'local/core/auth', class: 'cluster', putBack: 'kernel' },
  { keys: 'shared/core/auth-pages/', class: 'cluster', putBack: 'kernel' },
  { keys: 'local/core/auth-pages/', class: 'cluster', putBack: 'kernel' },
  { keys: 'shared/core/mount-deletions/', class: 'cluster', path: 'mounts' },
  { keys: 'local/core/mount-deletions/', class: 'cluster', path: 'mounts' },
  { keys: 'shared/core/mount-migrations/', class: 'cluster', path: 'mounts' },
  { keys: 'local/core/mount-migrations/', class: 'cluster', path: 'mounts' },
  { keys: 'shared/core/synchronous/', class: 'cluster', path: 'mounts' },
  { keys: 'local/core/synchronous/', class: 'cluster', path: 'mounts' },
  { keys: 'shared/core/tombstones/', class: 'cluster', path: 'mounts' },
  { keys: 'local/core/recently-deleted/', class: 'cluster', path: 'mounts' },
  {
    keys: 'local/core/closed/items/',
    class: 'cluster',
    kind: 'closed-item',
    path: 'closed/items/',
    staysLost: 'If the closed item was deleted, delete it again.',
  },
  { keys: 'local/core/closed/entries/', class: 'cluster', path: 'closed' },
  { keys: 'local/core/retained/', class: 'cluster', path: 'mounts' },
  { keys: 'local/core/mount-departures/', class: 'cluster', path: 'mounts' },
  { keys: 'local/core/held-mounts', class: 'cluster', path: 'mounts' },
  { keys: 'local/core/staged-writes/', class: 'cluster', path: 'mounts' },
  { keys: 'local/core/interrupted-calls', class: 'cluster', path: 'replication/dr/readiness' },
  { keys: 'local/core/wal-purge', class: 'cluster', path: 'mounts' },
  { keys: 'local/core/adopted-damage', class: 'cluster', path: 'mounts' },

  { keys: 'shared/core/seal-config', class: 'cluster', putBack: 'kernel' },
  { keys: 'shared/core/sealed-root-key', class: 'cluster', putBack: 'kernel' },
  { keys: 'shared/core/unseal-keys-backup', class: 'cluster', putBack: 'kernel' },
  {
    keys: 'shared/core/root-keys',
    class: 'cluster',
    kind: 'root-key',
    path: 'rotate/root',
    staysLost:
      'A root key is never put back, and a restore keeps the current one. After a failover, repeat sys/rotate/root, unless this cluster has replaced its root key since.',
  },
  { keys: 'shared/core/keyring', class: 'cluster', ...KEYRING },
  { keys: 'shared/core/set-keyring', class: 'cluster', ...KEYRING },
  { keys: 'shared/core/password-salt', class: 'cluster', path: 'rotate/root' },
  { keys: 'local/core/password-salt', class: 'cluster', path: 'rotate/root' },

  { keys: 'shared/core/epochs', class: 'cluster', path: 'replication/dr/status' },
  { keys: 'local/replication/dr/roster', class: 'cluster', path: 'replication/dr/status' },
  { keys: 'local/core/copy/', class: 'cluster', path: 'seal-status' },
  { keys: 'local/core/restores/', class: 'cluster', path: 'replication/dr/status' },
  { keys: 'local/core/warm-standby/', class: 'cluster', path: 'replication/dr/status' },
  { keys: 'shared/core/mended/', class: 'cluster', path: 'replication/performance/put-back' },
  { keys: 'local/core/mended/', class: 'cluster', path: 'replication/dr/put-back' },
  { keys: 'local/backup/settings/', class: 'cluster', putBack: 'kernel' },
  { keys: 'local/backup/', class: 'cluster', path: 'replication/dr/backup/status' },
  { keys: 'local/core/layout/', class: 'cluster', path: 'replication/performance/primary/enable' },
  { keys: 'shared/core/performance/filters/', class: 'cluster', putBack: 'kernel' },
  { keys: 'local/replication/performance/secondaries/', class: 'cluster', putBack: 'kernel' },
  { keys: 'local/replication/performance/', class: 'cluster', path: 'replication/performance/status' },
  { keys: 'shared/core/performance/', class: 'cluster', path: 'replication/performance/status' },
  { keys: 'local/core/set-read-only', class: 'cluster', path: 'replication/performance/status' },
  { keys: 'shared/core/features/', class: 'cluster', path: 'features' },
  { keys: 'local/core/features/', class: 'cluster', path: 'features' },
  {
    keys: 'local/core/raft/autopilot',
    class: 'cluster',
    kind: 'autopilot',
    path: 'storage/raft/autopilot/configuration',
    staysLost: 'Autopilot settings are not put back. Write them again if they suit this cluster.',
  },
  { keys: 'shared/core/setup', class: 'cluster', path: 'init' },
  { keys: 'shared/core/version-history', class: 'cluster', path: 'version-history' },
  {
    keys: 'shared/import/',
    class: 'cluster',
    kind: 'import',
    path: 'import/journal',
    staysLost:
      'The journal of an import would claim items that this cluster may lack. Run "holdfast operator import" again.',
  },
]);

/** Returns the key table of a mount, or undefined for a type that this version does not know. */
export function keyTableOf(
  backends: readonly Backend[],
  mount: Pick<MountEntry, 'table' | 'type'>,
): KeyTable | undefined {
  return mount.type === 'system' ? systemKeys : backendAt(backends, mount)?.keys;
}
