/** The storage keys of an AWS secrets engine. */

import { type KeyTable, keyTable } from '../../../model/logical/key-table.ts';
import { alwaysRestricts } from '../../../model/logical/lost-writes.ts';
import { asLastWritten } from '../../../model/logical/recovery.ts';
import { asLastConfigured, withLastAccount } from '../../accounts/recovery.ts';
import { agendaRows, dynamicUserRows, rootKeyRow, seedRow } from '../../accounts/storage-keys.ts';
import { KEPT, SETTINGS, type Settings } from './account.ts';
import { LEASE_TIMES } from './lease-config.ts';
import { SEARCH } from './lost-users.ts';
import { rolePutBack, rootPutBack, staticRolePutBack } from './put-back.ts';
import { ROLES } from './role.ts';
import { RETIRED, STATIC_KEYS, STATIC_ROLES } from './static-role.ts';

const recoverSettings = withLastAccount<Settings>(
  ({ region, iamEndpoint, stsEndpoint, stsRegion, stsFallbacks }) => [
    region,
    iamEndpoint,
    stsEndpoint,
    stsRegion,
    stsFallbacks,
  ],
);

export const awsKeys: KeyTable = keyTable([
  { keys: SETTINGS, class: 'setting', putBack: [rootPutBack], recover: recoverSettings, restore: 'omit' },
  rootKeyRow(SETTINGS, rootPutBack),
  { keys: LEASE_TIMES, class: 'setting', path: 'config/lease', restrictions: alwaysRestricts },
  { keys: ROLES, class: 'grant', putBack: [rolePutBack] },
  {
    keys: STATIC_ROLES,
    class: 'grant',
    putBack: [staticRolePutBack],
    recover: asLastConfigured,
    restore: 'omit',
  },
  {
    keys: STATIC_KEYS,
    class: 'credential',
    putBack: [staticRolePutBack],
    recover: asLastWritten,
    restore: 'omit',
  },
  { keys: RETIRED, class: 'index', path: 'roles', recover: asLastWritten },
  { keys: SEARCH, class: 'index', path: 'roles' },
  seedRow('roles'),
  ...dynamicUserRows('roles', KEPT),
  ...agendaRows('roles'),
]);
