/** The storage keys of an LDAP connection, for the key tables of the LDAP secrets engine and the LDAP auth method. */

import type { KeyRow } from '../../model/logical/key-table.ts';
import { recoverPassword, withLastAccount } from '../accounts/recovery.ts';
import { agendaRows, seedRow } from '../accounts/storage-keys.ts';
import { CONNECTIONS, type Connection, DIRECTORY, ROOT } from './connection.ts';
import { connectionPutBack } from './put-back.ts';

/**
 * The settings that determine where, and for which account, the bind password is sent. If one has changed since a snapshot,
 * recovery keeps the latest settings.
 */
const ACCOUNT_SETTINGS = [
  'url',
  'binddn',
  'upndomain',
  'starttls',
  'insecure_tls',
  'tls_min_version',
  'certificate',
  'client_tls_cert',
  'client_tls_key',
] as const;

const recoverConnection = withLastAccount<Connection>(
  ({ settings, rotationUrl = '', usesPhrases = false }) => [
    rotationUrl,
    usesPhrases,
    ...ACCOUNT_SETTINGS.map((name) => settings[name]),
  ],
);

/** Returns the key table rows of the connection, its bind password, its seed and its scheduled tasks. */
export function connectionRows(rotationPath: string): readonly KeyRow[] {
  const putBack = [connectionPutBack(rotationPath)];
  return [
    { keys: CONNECTIONS + DIRECTORY, class: 'setting', putBack, recover: recoverConnection, restore: 'omit' },
    {
      keys: `password/${ROOT}`,
      class: 'key-material',
      keyPath: 'config',
      describedAt: ['config'],
      putBack,
      recover: recoverPassword,
      restore: 'omit',
    },
    seedRow('config'),
    ...agendaRows('config'),
  ];
}
