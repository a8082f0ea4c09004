/**
 * Put-back for the LDAP auth method and secrets engine: reapplies a write to the connection, or a rotation of its bind password,
 * that a failover lost.
 */
import type { PutBack } from '../../model/logical/lost-writes.ts';
import { parseJsonEntry } from '../../storage/barrier/json-entry.ts';
import { deletePassword } from '../accounts/password.ts';
import { adoptSeed, passwordPutBack } from '../accounts/put-back.ts';
import { CONNECTIONS, type Connection, getConnection, ROOT } from './connection.ts';

/**
 * Returns the put-back rule of the connection and its bind password. `rotationPath` is the mount's API path for rotating that
 * password. `replace` adopts the lost seed from which passwords are derived, and returns whether the lost connection binds as
 * another account.
 */
export function connectionPutBack(rotationPath: string): PutBack {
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
