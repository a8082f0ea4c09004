/**
 * sys/import/revocation-list: imports the revoked serial numbers of a CRL into a cert auth mount. Without them, certificates that
 * the old server refused could log in here.
 */

import { sysImportRevocationList } from '@holdfast/api/endpoints/sys-import';
import { groupedSerials, putList } from '../../../backends/auth/cert/lists.ts';
import { roleName } from '../../../backends/auth/role-name.ts';
import { paceOf } from '../../../base/pace.ts';
import { withSubject } from '../../../model/logical/context.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { systemRoute } from '../../kernel/core.ts';
import { subjectOfField } from '../mount-subject.ts';
import { mountViewAt } from './given.ts';

export const revocationListRoute = withSubject(
  systemRoute(sysImportRevocationList, {
    async update({ tx, env, fields }) {
      const { view } = await mountViewAt(tx, fields.mount, 'cert');
      const serials = await groupedSerials(fields.serials ?? [], paceOf(env));
      await putList(
        (work) => work(view),
        roleName(fields.name),
        { nextUpdate: undefined, serials },
        undefined,
      );
      return NO_CONTENT;
    },
  }),
  subjectOfField,
);
