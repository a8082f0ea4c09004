/** Lost roles, with their role ids. The way from an id to its role is made anew: each cluster may have made its own salt. */
import { getJson } from '../../barrier/json-entry.ts';
import { text } from '../../base/bytes.ts';
import { badRequest } from '../../base/refusal.ts';
import { copyRows, type Mending, namedRows, type PutBack } from '../../logical/lost-writes.ts';
import { deleteRole, putRole, ROLES, type Role } from './role.ts';
import { isClearingSecretIdsOf, removeSecretIdsOf, secretIdsOf } from './secret-id.ts';

export const approlePutBack: PutBack = {
  ...namedRows('role', ROLES, 'role/'),
  plan: async (at, rows) => ({
    ...(await copyRows(at, rows)),
    async apply() {
      for (const [key, lost] of rows)
        await replaceRole(at, await getJson<Role>(at.view, key), lost && JSON.parse(text(lost)));
    },
  }),
};

async function replaceRole(at: Mending, here: Role | undefined, lost: Role | undefined): Promise<void> {
  // Those that are left would work again.
  if (lost !== undefined && (await isClearingSecretIdsOf(secretIdsOf(at, lost), lost)))
    throw badRequest('this cluster is still clearing the secret ids of the deleted role; try again');
  if (here !== undefined && here.uuid !== lost?.uuid) removeSecretIdsOf(secretIdsOf(at, here), here);
  if (lost !== undefined) await putRole(at.view, at.env, lost, here);
  else if (here !== undefined) await deleteRole(at.view, at.env, here);
}
