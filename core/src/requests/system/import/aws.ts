/** Imports the state of an AWS auth method from another server. */
import {
  sysImportAwsDeniedTag,
  sysImportAwsInstance,
  sysImportAwsRole,
} from '@holdfast/api/endpoints/sys-import';
import { ACCESS_LIST, putAccessEntry } from '../../../backends/auth/aws/access-list.ts';
import { putDeniedTag } from '../../../backends/auth/aws/deny-list.ts';
import { getRole, putRole } from '../../../backends/auth/aws/role.ts';
import { roleAfter } from '../../../backends/auth/aws/role-fields.ts';
import { roleName } from '../../../backends/auth/role-name.ts';
import { withTimeTexts } from '../../../base/as-migrated.ts';
import { rfc3339 } from '../../../base/time.ts';
import { withSubject } from '../../../model/logical/context.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { systemRoute } from '../../kernel/core.ts';
import { subjectOfField } from '../mount-subject.ts';
import { idOf, mountViewAt, timeOf } from './given.ts';

/**
 * sys/import/aws-role: imports an AWS auth role with its role ID and bound principal IDs. The regular endpoint would generate a new
 * role ID, and bind to whichever principals have those names now.
 */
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

/**
 * sys/import/aws-instance: imports an entry of the AWS auth method's identity access list, with its client nonce. Without that
 * entry, any process on the EC2 instance could log in here as if for the first time.
 */
export const awsInstanceRoute = systemRoute(sysImportAwsInstance, {
  async update({ tx, fields }) {
    const { view } = await mountViewAt(tx, fields.mount, 'aws-auth', [ACCESS_LIST]);
    putAccessEntry(
      view,
      idOf(fields.instance_id),
      withTimeTexts(
        {
          role: fields.role,
          nonce: fields.client_nonce,
          isSingleLogin: fields.disallow_reauthentication,
          pendingTime: rfc3339(timeOf(fields.pending_time) ?? 0),
          creationTime: timeOf(fields.creation_time) ?? 0,
          lastUpdatedTime: timeOf(fields.last_updated_time) ?? 0,
          expirationTime: timeOf(fields.expiration_time) ?? 0,
        },
        {
          creationTime: fields.creation_time,
          lastUpdatedTime: fields.last_updated_time,
          expirationTime: fields.expiration_time,
        },
      ),
    );
    return NO_CONTENT;
  },
});

/**
 * sys/import/aws-denied-tag: imports an entry of the AWS auth method's role tag deny list. The regular endpoint needs the tag's
 * role to exist, but a role must not be imported before its denied tags.
 */
export const awsDeniedTagRoute = withSubject(
  systemRoute(sysImportAwsDeniedTag, {
    async update({ tx, fields }) {
      const { view } = await mountViewAt(tx, fields.mount, 'aws-auth');
      putDeniedTag(
        view,
        fields.tag,
        withTimeTexts(
          {
            creationTime: timeOf(fields.creation_time) ?? 0,
            expirationTime: timeOf(fields.expiration_time) ?? 0,
          },
          { creationTime: fields.creation_time, expirationTime: fields.expiration_time },
        ),
      );
      return NO_CONTENT;
    },
  }),
  subjectOfField,
);
