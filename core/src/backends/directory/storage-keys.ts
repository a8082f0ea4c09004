/** The rows of a connection to a directory, in the key tables of the LDAP engine and the LDAP auth method. */

import type { KeyRow } from '../../model/logical/key-table.ts';
import { asLastConfigured, carryPassword } from '../accounts/recovery.ts';
import { agendaRows, seedRow } from '../accounts/storage-keys.ts';
import { CONNECTIONS, DIRECTORY, ROOT } from './connection.ts';
import { connectionPutBack } from './put-back.ts';

export function connectionRows(rotationPath: string): readonly KeyRow[] {
  const putBack = [connectionPutBack(rotationPath)];
  return [
    { keys: CONNECTIONS + DIRECTORY, class: 'setting', putBack, carry: asLastConfigured },
    {
      keys: `password/${ROOT}`,
      class: 'key-material',
      keyPath: 'config',
      describedAt: ['config'],
      putBack,
      carry: carryPassword,
    },
    seedRow('config'),
    ...agendaRows('config'),
  ];
}
