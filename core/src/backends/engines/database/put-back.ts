/**
 * Put-back for the database secrets engine: reapplies the writes to connections, roles and static roles that a failover lost.
 * Connections and static roles are put back together with their passwords, of which the newer one is kept.
 */

import type { Bytes } from '../../../base/bytes.ts';
import { badRequest } from '../../../base/refusal.ts';
import {
  copyingBy,
  grantingRows,
  onlyRow,
  type PutBack,
  type PutBackContext,
} from '../../../model/logical/lost-writes.ts';
import { parseJsonEntry } from '../../../storage/barrier/json-entry.ts';
import { AT_ONCE, setPlan } from '../../accounts/agenda.ts';
import { deletePassword } from '../../accounts/password.ts';
import { adoptSeed, passwordPutBack } from '../../accounts/put-back.ts';
import {
  CONNECTIONS,
  type Connection,
  getConnection,
  putConnection,
  retireConnection,
} from './connection.ts';
import { getRole, getStaticRole, ROLES, refuseDuplicateName, STATIC_ROLES, type StaticRole } from './role.ts';
import { refuseSharedUser } from './shared-users.ts';

/** Copies a lost role, unless a static role has its name. */
export const rolePutBack: PutBack = {
  ...grantingRows('role', ROLES, 'roles/'),
  withMount: true,
  plan: copyingBy(async ({ view }, rows, copy) => {
    const [key, lost] = onlyRow(rows);
    if (lost !== undefined) refuseDuplicateName(await getStaticRole(view, key.slice(ROLES.length)));
    await copy();
  }),
};

export const connectionPutBack: PutBack = passwordPutBack({
  kind: 'connection',
  task: 'root',
  stored: CONNECTIONS,
  path: (name) => `config/${name}`,
  rotationPath: (name) => `rotate-root/${name}`,
  replace: replaceConnection,
});

export const staticRolePutBack: PutBack = passwordPutBack({
  kind: 'static-role',
  task: 'static',
  stored: STATIC_ROLES,
  path: (name) => `static-roles/${name}`,
  rotationPath: (name) => `rotate-role/${name}`,
  replace: replaceStaticRole,
});

/** Stores the lost connection, or retires this cluster's if `stored` is a deletion. Returns whether the root user changes. */
async function replaceConnection(
  at: PutBackContext,
  name: string,
  stored: Bytes | undefined,
): Promise<boolean> {
  const { view } = at;
  const here = await getConnection(view, name);
  if (stored === undefined) {
    if (here !== undefined) await retireConnection(view, here);
    return false;
  }
  await adoptSeed(at);
  const lost = parseJsonEntry<Connection>(stored);
  putConnection(view, lost);
  await setPlan(view, `search/${name}`, AT_ONCE);
  return lost.details.username !== here?.details.username;
}

/**
 * Checks that the lost static role can be put back, or removes the role's password if `stored` is a deletion. Returns whether the
 * database user changes.
 */
async function replaceStaticRole(
  { view }: PutBackContext,
  name: string,
  stored: Bytes | undefined,
): Promise<boolean> {
  if (stored === undefined) {
    deletePassword(view, `static/${name}`);
    await setPlan(view, `static/${name}`, undefined);
    return false;
  }
  const lost = parseJsonEntry<StaticRole>(stored);
  refuseDuplicateName(await getRole(view, name));
  const connection = await getConnection(view, lost.connection);
  if (connection === undefined)
    throw badRequest(`this cluster lacks its connection "${lost.connection}": put that back first`);
  await refuseSharedUser(view, lost, connection);
  return lost.username !== (await getStaticRole(view, name))?.username;
}
