/** Token roles from a snapshot. Tokens are never recovered. */
import { documents, type Recovery } from '../../../model/logical/recovery.ts';
import { rolesIn } from './role.ts';

const ROLE = documents('role', '', 'roles/');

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
