/**
 * Recovery of an AWS auth method's roles, or of the whole mount, from a snapshot. `later` holds the writes since the snapshot.
 * Without the latest nonces and denied tags a role would accept replayed logins, so a recovered mount gets its roles only if
 * those writes are known.
 */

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

/** The storage keys of the denied role tags and of the access list. */
const DENIALS = /^(?:roletag-denylist|identity-accesslist)\//;

/** The key that signs role tags. Recreating a role replaces it and so revokes all of its tags, which a recovery must not undo. */
const TAG_KEY: CredentialFields<Role> = { credentials: ['hmacKey'], relatedFields: ['id'] };

const ROLE = recoverableDocuments<Role>('role', ROLES, ROLES, {
  embeds: TAG_KEY,
  // An existing role (`here`) keeps its ID and key. A copy gets new ones, so it shares neither the entity nor the role tags of
  // its original.
  changed({ env, here, isCopy }) {
    if (here !== undefined) return { id: here.id, hmacKey: here.hmacKey };
    return isCopy ? { id: uuid(env.entropy), hmacKey: uuid(env.entropy) } : undefined;
  },
});

/** Recovers a role with its latest tag key, or leaves it out if later denials may be missing. */
export const recoverRole: RecoverKey = (at, key, value) =>
  hasAllWrites(at.later, DENIALS) ? keepingReplaced(TAG_KEY)(at, key, value) : undefined;

/** Recovers the snapshot's client configuration, or the latest one if more than the retries and allowed headers has changed since. */
const recoverKnownClient = withLastAccount<ClientConfig>(
  ({ retriesMax: _retries, allowedHeaders: _headers, ...account }) => account,
);

/** Recovers the client configuration, even one created after the snapshot: it may require a server ID. */
export const recoverClient: RecoverKey = (at, key, value) =>
  (value ? recoverKnownClient : asLastStored)(at, key, value);

/** Recovers an STS role. If its external ID was replaced after the snapshot, the later ID and ARN are kept. */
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
