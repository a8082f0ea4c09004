/** sys/import/revocation-list. Without it, the revoked certificates of the old server could log in here. */

import { sysImportRevocationList } from '@holdfast/api/endpoints/sys-import';
import { putList } from '../../../backends/auth/cert/lists.ts';
import { roleName } from '../../../backends/auth/role-name.ts';
import { BinaryWriter } from '../../../base/binary.ts';
import { paceOf } from '../../../base/pace.ts';
import { badRequest } from '../../../base/refusal.ts';
import { groupOf } from '../../../base/x509/revocation-list.ts';
import { writeInteger } from '../../../base/x509/write-values.ts';
import { withSubject } from '../../../model/logical/context.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { systemRoute } from '../../kernel/core.ts';
import { subjectOfField } from '../mount-subject.ts';
import { placeAt } from './given.ts';

export const revocationListRoute = withSubject(
  systemRoute(sysImportRevocationList, {
    async update({ tx, env, fields }) {
      const { view } = await placeAt(tx, fields.mount, 'cert');
      const groups = new Map<string, BinaryWriter>();
      const pace = paceOf(env);
      for (const digits of fields.serials ?? []) {
        if (!/^\d{1,128}$/.test(digits)) throw badRequest('a serial number has 1 to 128 decimal digits');
        const serial = BigInt(digits);
        const group = groupOf(serial);
        groups.set(group, (groups.get(group) ?? new BinaryWriter()).raw(writeInteger(serial)));
        await pace();
      }
      const serials = new Map([...groups].map(([group, writer]) => [group, writer.finish()]));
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
