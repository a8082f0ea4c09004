/**
 * sys/import/aws-denied-tag: imports an entry of the AWS auth method's role tag deny list. The regular endpoint needs the tag's
 * role to exist, but a role must not be imported before its denied tags.
 */

import { sysImportAwsDeniedTag } from '@holdfast/api/endpoints/sys-import';
import { putDeniedTag } from '../../../backends/auth/aws/deny-list.ts';
import { withTimeTexts } from '../../../base/as-migrated.ts';
import { withSubject } from '../../../model/logical/context.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { systemRoute } from '../../kernel/core.ts';
import { subjectOfField } from '../mount-subject.ts';
import { mountViewAt, timeOf } from './given.ts';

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
