/** Recovery of roles and mounts from a snapshot. Without the latest nonces and denied tags a role would accept replayed logins. */

import { uuid } from '../../../base/ids.ts';
import {
  asLastStored,
  hasAllWrites,
  type RecoverKey,
  type Recovery,
  recoverableDocuments,
} from '../../../model/logical/recovery.ts';
import { type CredentialFields, keepingReplaced } from '../../../model/logical/replaced-credentials.ts';
import { ACCOUNT_RECOVERY, withLastAccount } from '../../accounts/recovery.ts';
import type { ClientConfig } from './client-config.ts';
import { ROLES, type Role } from './role.ts';
import type { StsRole } from './sts-roles.ts';

const DENIALS = /^(?:roletag-denylist|identity-accesslist)\//;

/** Recreating a role revokes all of its role tags. */
const TAG_KEY: CredentialFields<Role> = { credentials: ['hmacKey'], relatedFields: ['id'] };

const ROLE = recoverableDocuments<Role>('role', ROLES, ROLES, {
  embeds: TAG_KEY,
  // A copy shares neither the entity nor the role tags of its original.
  changed({ env, here, isCopy }) {
    if (here !== undefined) return { id: here.id, hmacKey: here.hmacKey };
    return isCopy ? { id: uuid(env.entropy), hmacKey: uuid(env.entropy) } : undefined;
  },
});

export const recoverRole: RecoverKey = (at, key, value) =>
  hasAllWrites(at.later, DENIALS) ? keepingReplaced(TAG_KEY)(at, key, value) : undefined;

const recoverKnownClient = withLastAccount<ClientConfig>(
  ({ retriesMax: _retries, allowedHeaders: _headers, ...account }) => account,
);

/** Recovers the client configuration, even one created after the snapshot: it may require a server ID. */
export const recoverClient: RecoverKey = (at, key, value) =>
  (value ? recoverKnownClient : asLastStored)(at, key, value);

export const recoverStsRole: RecoverKey = keepingReplaced<StsRole>({
  credentials: ['externalId'],
  relatedFields: ['arn'],
});

export const awsAuthRecovery: Recovery = {
  ...ACCOUNT_RECOVERY,
  items: () => [ROLE],
  caveat: ({ later }) =>
    hasAllWrites(later, DENIALS)
      ? undefined
      : 'Its roles are left out: check its access key, access list and denied role tags, then recover role/.',
};
