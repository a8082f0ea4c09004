/** The storage keys of an LDAP connection, for the key tables of the LDAP secrets engine and the LDAP auth method. */
import type { KeyRow } from '../../model/logical/key-table.ts';
import type { PutBack } from '../../model/logical/lost-writes.ts';
import { parseJsonEntry } from '../../storage/barrier/json-entry.ts';
import { deletePassword } from '../accounts/password.ts';
import { adoptSeed, passwordPutBack } from '../accounts/put-back.ts';
import { recoverPassword, withLastAccount } from '../accounts/recovery.ts';
import { agendaRows, seedRow } from '../accounts/storage-keys.ts';
import { CONNECTIONS, type Connection, DIRECTORY, getConnection, ROOT } from './connection.ts';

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

/**
 * Put-back for the LDAP auth method and secrets engine: reapplies a write to the connection, or a rotation of its bind password,
 * that a failover lost. Returns the put-back rule of the connection and its bind password. `rotationPath` is the mount's API path
 * for rotating that password. `replace` adopts the lost seed from which passwords are derived, and returns whether the lost
 * connection binds as another account.
 */
function connectionPutBack(rotationPath: string): PutBack {
  return passwordPutBack({
    kind: 'config',
    task: 'root',
    stored: CONNECTIONS,
    path: () => 'config',
    rotationPath: () => rotationPath,
    async replace(at, _name, stored) {
      if (stored === undefined) deletePassword(at.view, ROOT);
      else await adoptSeed(at);
      const lost = stored && parseJsonEntry<Connection>(stored);
      return lost?.settings.binddn !== (await getConnection(at.view))?.settings.binddn;
    },
  });
}
