/** A lost configuration, with its bind password. */

import { keysAt } from '../../model/logical/key-material.ts';
import { bookkeeping, type LostRule } from '../../model/logical/lost-writes.ts';
import { parseJsonEntry } from '../../storage/barrier/json-entry.ts';
import { deletePassword } from '../accounts/password.ts';
import { adoptSeed, withPassword } from '../accounts/put-back.ts';
import { CONNECTIONS, type Connection, getConnection, ROOT } from './connection.ts';

export const connectionKeyMaterial = keysAt([[/^(?:password\/root\/directory|seed)$/, 'config']], ['config']);

export function connectionPutBack(rotationPath: string): readonly LostRule[] {
  return [
    withPassword({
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
    }),
    bookkeeping(/^(?:(?:plan|due|findings|secondary)\/|seed$|planned-epoch$)/, 'config'),
  ];
}
