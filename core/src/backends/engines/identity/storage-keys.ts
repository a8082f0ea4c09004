/**
 * The key table of the identity engine, with login MFA and OIDC: how each storage key is classified, put back after a failover,
 * and recovered from a snapshot. `putBack: 'kernel'` means that the server's own rules put the key back, not a rule of this
 * engine. `path` is the API path under which a lost write is reported. model/identity/keys.ts describes the values.
 */

import {
  ALIASES,
  DELETED_GROUPS,
  ENTITIES,
  GROUP_ALIASES,
  GROUP_MEMBERS,
  GROUP_PARENTS,
  GROUP_SHARDS,
  GROUP_SOURCES,
  GROUPS,
  LOCAL_ENTITIES,
  LOCAL_ROOT,
  localKey,
  OPEN_GROUPS,
  ROOT,
  SHARDED_GROUPS,
} from '../../../model/identity/keys.ts';
import { ENFORCEMENTS } from '../../../model/identity/mfa/enforcements.ts';
import { METHODS } from '../../../model/identity/mfa/methods.ts';
import { SECRETS } from '../../../model/identity/mfa/secrets.ts';
import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { asInSnapshot } from '../../../model/logical/recovery.ts';
import { asRecovered, unlessSpent } from '../../../model/logical/restore.ts';
import { USES } from './mfa/passcode.ts';
import { PENDING } from './mfa/pending.ts';
import { CONFIG_KEY } from './oidc/config.ts';
import { KEYS } from './oidc/named-key.ts';
import { CODES } from './oidc/provider/codes.ts';
import { assignments, CLIENT_IDS, clients, providers, scopes } from './oidc/provider/entries.ts';
import { providerPutBack } from './oidc/provider/put-back.ts';
import { oidcPutBack } from './oidc/put-back.ts';
import { recoverClient } from './oidc/recovery.ts';
import { ROLES } from './oidc/role-entry.ts';
import { recoverEntity, recoverMerge, recoverMfaSecret } from './recovery.ts';
import {
  restoreEntity,
  restoreExternalMember,
  restoreGroup,
  restoreLocalAliases,
  restoreNamedKey,
} from './restore.ts';

export const identityKeys: KeyTable = keyTable([
  {
    keys: ENTITIES,
    class: 'grant',
    putBack: 'kernel',
    recover: recoverEntity,
    restore: restoreEntity,
    isLogin: true,
  },
  { keys: `${ROOT}entity-name/`, class: 'index', path: 'entity' },
  { keys: ALIASES, class: 'index', path: 'entity' },
  { keys: `${ROOT}factor/`, class: 'index', path: 'entity' },
  { keys: `${ROOT}merged/`, class: 'index', path: 'entity', recover: recoverMerge },
  { keys: LOCAL_ENTITIES, class: 'grant', putBack: 'kernel', restore: restoreLocalAliases },
  { keys: localKey(ALIASES), class: 'index', path: 'entity' },
  { keys: `${LOCAL_ROOT}factor/`, class: 'index', path: 'entity' },
  { keys: `${LOCAL_ROOT}reserved/`, class: 'ephemeral', path: 'entity' },

  { keys: GROUPS, class: 'grant', putBack: 'kernel', restore: restoreGroup },
  { keys: GROUP_MEMBERS, class: 'grant', putBack: 'kernel', restore: restoreExternalMember },
  { keys: GROUP_SHARDS, class: 'grant', putBack: 'kernel' },
  { keys: SHARDED_GROUPS, class: 'index', path: 'group' },
  { keys: `${ROOT}group-name/`, class: 'index', path: 'group' },
  { keys: GROUP_ALIASES, class: 'index', path: 'group' },
  { keys: `${ROOT}group-factor/`, class: 'index', path: 'group' },
  { keys: GROUP_PARENTS, class: 'index', path: 'group' },
  { keys: `${ROOT}entity-group/`, class: 'index', path: 'group' },
  { keys: OPEN_GROUPS, class: 'index', path: 'group' },
  { keys: GROUP_SOURCES, class: 'index', path: 'group' },
  { keys: DELETED_GROUPS, class: 'index', path: 'group' },

  { keys: METHODS, class: 'setting', putBack: 'kernel' },
  { keys: ENFORCEMENTS, class: 'setting', putBack: 'kernel' },
  { keys: `${ROOT}mfa/enforced`, class: 'index', path: 'mfa/login-enforcement' },
  {
    keys: SECRETS,
    class: 'credential',
    putBack: 'kernel',
    recover: recoverMfaSecret,
    // A later enrollment stays too: without it, whoever has the password may enroll.
    restore: asRecovered(recoverMfaSecret),
    revokes: true,
  },
  { keys: USES, class: 'revocation', putBack: 'kernel' },
  {
    keys: PENDING,
    class: 'ephemeral',
    kind: 'login',
    path: '/sys/mfa/validate',
    staysLost: 'A login was waiting for its second factor. Its user logs in again.',
    restore: unlessSpent,
  },

  { keys: CONFIG_KEY, class: 'setting', path: 'oidc/config', restrictions: 'none' },
  { keys: localKey(CONFIG_KEY), class: 'cluster', path: 'entity' },
  {
    keys: KEYS,
    class: 'key-material',
    keyPath: 'oidc/key/',
    describedAt: ['oidc/key/{name}'],
    putBack: oidcPutBack,
    // A recovery gives it new key pairs.
    recover: asInSnapshot,
    restore: restoreNamedKey,
  },
  { keys: ROLES, class: 'grant', putBack: oidcPutBack },
  { keys: `${ROOT}oidc/key-role/`, class: 'index', path: 'oidc/role' },
  { keys: providers.prefix, class: 'grant', putBack: providerPutBack },
  { keys: assignments.prefix, class: 'grant', putBack: providerPutBack },
  { keys: scopes.prefix, class: 'grant', putBack: providerPutBack },
  {
    keys: clients.prefix,
    class: 'credential',
    putBack: providerPutBack,
    recover: recoverClient,
    isLogin: true,
  },
  { keys: CLIENT_IDS, class: 'index', path: 'oidc/client', recover: 'omit' },
  { keys: `${ROOT}oidc/key-client/`, class: 'index', path: 'oidc/client' },
  { keys: CODES, class: 'ephemeral', path: 'oidc/provider', restore: unlessSpent },
]);
