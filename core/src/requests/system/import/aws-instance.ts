/**
 * sys/import/aws-instance: imports an entry of the AWS auth method's identity access list, with its client nonce. Without that
 * entry, any process on the EC2 instance could log in here as if for the first time.
 */

import { sysImportAwsInstance } from '@holdfast/api/endpoints/sys-import';
import { ACCESS_LIST, putAccessEntry } from '../../../backends/auth/aws/access-list.ts';
import { withTimeTexts } from '../../../base/as-migrated.ts';
import { rfc3339 } from '../../../base/time.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { systemRoute } from '../../kernel/core.ts';
import { idOf, mountViewAt, timeOf } from './given.ts';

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
