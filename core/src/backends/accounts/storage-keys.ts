/**
 * Rows of the key table, which says how each storage key of a backend is replicated, put back and recovered. These rows are
 * shared by all backends that manage accounts in an external system. `path` is the API path under which a lost write is reported.
 * A restore sets root credentials back: the external system knows which one works, and the engine finds it as after a failover.
 */

import type { KeyRow } from '../../model/logical/key-table.ts';
import type { PutBack } from '../../model/logical/lost-writes.ts';
import { asLastStored } from '../../model/logical/recovery.ts';
import { DUE, PLANS, SECONDARY_AGENDA } from './agenda.ts';
import { ROOT_KEY } from './aws-root-key.ts';
import { asLastConfigured, recoverPassword, recoverSeed, restoreStaticPassword } from './recovery.ts';
import { SEED } from './seed.ts';
import { EPOCH_KEY } from './upkeep.ts';

/** The rows of the agenda, the schedule of background tasks. After a recovery the job reschedules every task. */
export function agendaRows(path: string): readonly KeyRow[] {
  return [
    { keys: PLANS, class: 'ephemeral', path },
    { keys: DUE, class: 'ephemeral', path },
    { keys: EPOCH_KEY, class: 'ephemeral', path },
    { keys: SECONDARY_AGENDA, class: 'ephemeral', path, isLocal: true },
  ];
}

/** The row of the seed, the mount's secret from which user names and passwords derive. */
export function seedRow(path: string): KeyRow {
  return { keys: SEED, class: 'key-material', keyPath: path, path, recover: recoverSeed, restore: 'omit' };
}

/**
 * The rows of dynamic users. They expire with their leases, but their serial numbers are never reused. The prefix `kept` holds
 * the credentials that revoke them.
 */
export function dynamicUserRows(path: string, kept: string): readonly KeyRow[] {
  return [
    { keys: 'series/', class: 'index', path: 'creds', isLocal: true, recover: asLastStored },
    { keys: 'user/', class: 'ephemeral', path: 'creds', isLocal: true },
    { keys: kept, class: 'ephemeral', path: 'creds', isLocal: true },
    { keys: 'findings/', class: 'ephemeral', path, isLocal: true },
  ];
}

/** The rows of static roles, which are stored under the prefix `roles`, and of their passwords. */
export function staticRoleRows(roles: string, rule: PutBack): readonly KeyRow[] {
  return [
    { keys: roles, class: 'grant', putBack: [rule], recover: asLastConfigured, restore: 'omit' },
    {
      keys: 'password/static/',
      class: 'credential',
      putBack: [rule],
      recover: recoverPassword,
      restore: restoreStaticPassword(roles),
    },
  ];
}

/** The access key with which a mount calls AWS. */
export function rootKeyRow(path: string, rule: PutBack): KeyRow {
  return {
    keys: ROOT_KEY,
    class: 'key-material',
    keyPath: path,
    describedAt: [path],
    putBack: [rule],
    restore: 'omit',
  };
}
