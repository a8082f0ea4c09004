/**
 * Recovery of token roles from a snapshot. Tokens are never recovered. The roles are stored outside the mount's own storage, so
 * the plan gets the views from `rolesIn`, for the snapshot (`past`) and for the live cluster.
 */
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
