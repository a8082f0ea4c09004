/**
 * sys/import/aws-role: imports an AWS auth role with its role ID and bound principal IDs. The regular endpoint would generate a
 * new role ID, and bind to whichever principals have those names now.
 */

import { sysImportAwsRole } from '@holdfast/api/endpoints/sys-import';
import { getRole, putRole } from '../../../backends/auth/aws/role.ts';
import { roleAfter } from '../../../backends/auth/aws/role-fields.ts';
import { roleName } from '../../../backends/auth/role-name.ts';
import { withSubject } from '../../../model/logical/context.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { systemRoute } from '../../kernel/core.ts';
import { subjectOfField } from '../mount-subject.ts';
import { idOf, mountViewAt } from './given.ts';

export const awsRoleRoute = withSubject(
  systemRoute(sysImportAwsRole, {
    async update({ tx, env, fields }) {
      const { view } = await mountViewAt(tx, fields.mount, 'aws-auth');
      const name = roleName(fields.name);
      const role = roleAfter(undefined, fields, { env, maxLeaseTtlMs: Number.POSITIVE_INFINITY });
      putRole(view, name, {
        ...role,
        id: idOf(fields.role_id),
        boundPrincipalIds: fields.bound_iam_principal_id ?? [],
        hmacKey: fields.hmac_key || ((await getRole(view, name)) ?? role).hmacKey,
      });
      return NO_CONTENT;
    },
  }),
  subjectOfField,
);
