/**
 * The backends of all external secrets engines and auth methods. Each mount's entry in the mount table names its plugin. These
 * backends have no routes of their own: `delegate` passes every request to that plugin.
 */
import { sameValue } from '../../base/bytes.ts';
import { badRequest } from '../../base/refusal.ts';
import type { Backend } from '../../model/logical/backend.ts';
import { type KeyRow, type KeyTable, keyTable } from '../../model/logical/key-table.ts';
import { asLastWritten, type Recovery } from '../../model/logical/recovery.ts';
import { lastWritten, type RestoreKey } from '../../model/logical/restore.ts';
import { EXTERNAL } from '../../model/mounts/external-plugins.ts';
import { delegate } from './delegate.ts';
import { RAW_ENTRIES, VALUE_PIECES_PREFIX } from './entries.ts';
import { secrets } from './leases.ts';
import { logins } from './logins.ts';
import { periodicJob } from './periodic.ts';
import { isBelow, LOCAL_ENTRIES, PATHS_KEY, storedPaths } from './storage-paths.ts';

// Describes a plugin's storage keys, for put-back, recovery and restore. The server cannot read the entries: any of them may be a
// revocation, or depend on another. So they keep their last state all together, unless a restore revives credentials.

const keepLastState: RestoreKey = async (at, key, value) => {
  const last = at.live ? await at.live.view.get(key) : lastWritten(at, key, value);
  if (sameValue(last, value)) return;
  if (at.isDisplaced) throw badRequest("its plugin's later data may be another tenant's");
  if (last === undefined) at.view.delete(key);
  else at.view.put(key, last);
};

/** A plugin's keys may be secret, so reports name only the mount. */
const ENTRIES: KeyRow = {
  keys: RAW_ENTRIES,
  class: 'key-material',
  keyPath: '',
  isKey: async (view, name) => isBelow((await storedPaths(view)).keyMaterial, name),
  path: '',
  kind: 'entry',
  staysLost:
    'Only their plugin can read these storage entries, so they return only with a lost mount. They may have revoked or restricted access. Find the requests in the audit log of the cluster that served them, and repeat them.',
  recover: asLastWritten,
  restore: keepLastState,
  holdsKeys: false,
};
/** Shared settings of the auxiliary keys, which are recovered together with the entries. */
const AUXILIARY = { class: 'index', path: '', recover: asLastWritten, restore: keepLastState } as const;

export const pluginKeys: KeyTable = keyTable([
  ENTRIES,
  { ...AUXILIARY, keys: VALUE_PIECES_PREFIX },
  { ...ENTRIES, keys: LOCAL_ENTRIES + RAW_ENTRIES, isLocal: true },
  { ...AUXILIARY, keys: LOCAL_ENTRIES + VALUE_PIECES_PREFIX, isLocal: true },
  { ...AUXILIARY, keys: PATHS_KEY },
]);

const pluginRecovery: Recovery = {
  items: () => [],
  caveat({ later, isCopy }) {
    if (isCopy)
      throw badRequest('the mount still exists, and a copy of its plugin could rotate the same credentials');
    if (!later.isKnown || later.elsewhere.size > 0)
      throw badRequest(
        "the last state of this plugin's mount is unknown, and an earlier one could undo revocations: load a backup from just before the deletion, or restore the snapshot on a separate server",
      );
    return "It returns in its last state, not that of the snapshot. Make sure that no other mount rotates its plugin's credentials by now.";
  },
};

const common: Omit<Backend, 'kind'> = {
  name: EXTERNAL,
  version: '',
  routes: [],
  delegate,
  callsPerRequest: true,
  jobs: [periodicJob],
  keys: pluginKeys,
  recovery: pluginRecovery,
};

export const externalAuthBackend: Backend = { ...common, kind: 'auth', ...logins };
export const externalEngineBackend: Backend = { ...common, kind: 'secret', secrets };
