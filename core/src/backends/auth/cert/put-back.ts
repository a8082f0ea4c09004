/** Put-back of a lost CRL, with the serial numbers that it lists. */
import { copyRows, type PutBack, unlessDeleted } from '../../../model/logical/lost-writes.ts';
import { deleteList, getOrigin } from './lists.ts';

const nameOf = (key: string) => /^(?:crl|serials\/[^/]+)\/(.+)$/.exec(key)?.[1];

export const crlPutBack: PutBack = {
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
};
