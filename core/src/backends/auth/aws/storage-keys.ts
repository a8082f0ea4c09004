/** The storage keys of an AWS auth method. */

import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { asLastWritten } from '../../../model/logical/recovery.ts';
import { asLastConfigured } from '../../accounts/recovery.ts';
import { agendaRows, rootKeyRow } from '../../accounts/storage-keys.ts';
import { ACCESS_LIST } from './access-list.ts';
import { CERTIFICATES } from './certificates.ts';
import { CLIENT_CONFIG } from './client-config.ts';
import { DENY_LIST, decodeTag } from './deny-list.ts';
import { IDENTITY_CONFIG } from './identity-config.ts';
import { accessListPutBack, clientPutBack } from './put-back.ts';
import { recoverClient, recoverRole, recoverStsRole } from './recovery.ts';
import { ROLES } from './role.ts';
import { STS_ROLES } from './sts-roles.ts';
import { ACCESS_TIDY, DENY_TIDY } from './tidy.ts';

export const awsAuthKeys: KeyTable = keyTable([
  { keys: ROLES, class: 'grant', path: ROLES, recover: recoverRole },
  {
    keys: CLIENT_CONFIG,
    class: 'setting',
    putBack: [clientPutBack],
    recover: recoverClient,
    restore: 'omit',
  },
  rootKeyRow(CLIENT_CONFIG, clientPutBack),
  { keys: IDENTITY_CONFIG, class: 'setting', path: IDENTITY_CONFIG, restrictions: 'none' },
  { keys: ACCESS_TIDY.settings, class: 'setting', path: ACCESS_TIDY.settings, restrictions: 'none' },
  { keys: DENY_TIDY.settings, class: 'setting', path: DENY_TIDY.settings, restrictions: 'none' },
  { keys: CERTIFICATES, class: 'grant', kind: 'certificate', path: CERTIFICATES, recover: asLastConfigured },
  { keys: STS_ROLES, class: 'grant', kind: 'sts-role', path: STS_ROLES, recover: recoverStsRole },
  {
    keys: DENY_LIST,
    class: 'revocation',
    kind: 'denied-role-tag',
    path: (name) => DENY_LIST + decodeTag(name),
  },
  {
    keys: ACCESS_LIST,
    class: 'revocation',
    isLocal: true,
    putBack: [accessListPutBack],
    recover: asLastWritten,
  },
  ...agendaRows('config/rotate-root'),
]);
