/** Roles and mounts from a snapshot. Without the latest nonces and denied tags a role would accept replayed logins. */

import { uuid } from '../../../base/ids.ts';
import {
  asInSnapshot,
  type Carry,
  documents,
  hasAllWrites,
  type Recovery,
} from '../../../model/logical/recovery.ts';
import { ACCOUNT_RECOVERY } from '../../accounts/recovery.ts';
import { ROLES, type Role } from './role.ts';

const DENIALS = /^(?:roletag-denylist|identity-accesslist)\//;

const ROLE = documents<Role>('role', ROLES, ROLES, {
  // A copy shares neither the entity nor the role tags of its original.
  changed({ env, here, isCopy }) {
    if (here !== undefined) return { id: here.id, hmacKey: here.hmacKey };
    return isCopy ? { id: uuid(env.entropy), hmacKey: uuid(env.entropy) } : undefined;
  },
});

export const carryRole: Carry = (at, key, value) =>
  hasAllWrites(at.later, DENIALS) ? asInSnapshot(at, key, value) : undefined;

export const awsAuthRecovery: Recovery = {
  ...ACCOUNT_RECOVERY,
  items: () => [ROLE],
  caveat: ({ later }) =>
    hasAllWrites(later, DENIALS)
      ? undefined
      : 'Its roles are left out: check its access key, access list and denied role tags, then recover role/.',
};
