/** Lost roles, settings and revocation lists. */
import {
  copyRows,
  grantingRows,
  type LostRule,
  settingRow,
  unlessDeleted,
} from '../../../model/logical/lost-writes.ts';
import { CONFIG } from './config.ts';
import { deleteList, getOrigin } from './lists.ts';
import { ROLES } from './role.ts';

const nameOf = (key: string) => /^(?:crl|serials\/[^/]+)\/(.+)$/.exec(key)?.[1];

export const certPutBack: readonly LostRule[] = [
  grantingRows('role', ROLES, 'certs/'),
  settingRow(CONFIG, 'config', unlessDeleted),
  {
    kind: 'crl',
    withMount: true,
    pathOf(key) {
      const name = nameOf(key);
      return name && `crls/${name}`;
    },
    async plan(at, rows) {
      const copy = await copyRows(at, rows);
      const [key = ''] = rows.keys();
      const name = nameOf(key) ?? '';
      return {
        ...copy,
        async apply() {
          // A list that this cluster has stored since may have groups that the lost one lacks.
          const here = at.untouched ? undefined : await getOrigin(at.view, name);
          if (here !== undefined) deleteList(at.view, name, here);
          await copy.apply();
        },
      };
    },
    restrictions: unlessDeleted,
  },
];
