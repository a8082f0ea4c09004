/** Token roles from a snapshot. Tokens are never recovered. */
import { type Recovery, recoverableDocuments } from '../../../model/logical/recovery.ts';
import { rolesIn } from './role.ts';

const ROLE = recoverableDocuments('role', '', 'roles/');

export const tokenRecovery: Recovery = {
  items: () => [
    {
      ...ROLE,
      async plan(at, from, to) {
        const past = { ...at.past, view: await rolesIn(at.past.view) };
        return ROLE.plan({ ...at, view: await rolesIn(at.tx), past }, from, to);
      },
    },
  ],
};
