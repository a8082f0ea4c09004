/** auth/<mount>/config/sts: the IAM roles for lookups in other accounts. */

import { awsAuthStsRole, awsAuthStsRoles } from '@holdfast/api/endpoints/aws-auth';
import { badRequest } from '../../../base/refusal.ts';
import { type Route, route } from '../../../model/logical/context.ts';
import { type Entry, rowsOf, SAME, shownFields, withGiven } from '../../../model/logical/field-table.ts';
import { namesIn } from '../../../model/logical/page.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';
import { entryRoute } from '../entry-route.ts';

const field = rowsOf(awsAuthStsRole.fields);

export const STS_ROLE_FIELDS = {
  arn: field('sts_role', { vault: SAME }),
  externalId: field('external_id', { vault: SAME, show: (id) => id || undefined }),
};

export type StsRole = Entry<typeof STS_ROLE_FIELDS>;

export const STS_ROLES = 'config/sts/';

export function getStsRole(view: ReadTx, accountId: string): Promise<StsRole | undefined> {
  return getJson<StsRole>(view, STS_ROLES + accountId);
}

export const stsRoleRoutes: readonly Route[] = [
  route(awsAuthStsRoles, { list: namesIn(STS_ROLES) }),
  entryRoute(awsAuthStsRole, {
    keyOf: ({ account_id }) => STS_ROLES + account_id,
    shown: (role: StsRole) => shownFields(STS_ROLE_FIELDS, role),
    async update({ view, fields }) {
      const role = withGiven(STS_ROLE_FIELDS, await getStsRole(view, fields.account_id), { fields });
      if (fields.sts_role === '') throw badRequest('sts role cannot be empty');
      if (role.arn === '') throw badRequest('missing sts role');
      putJson(view, STS_ROLES + fields.account_id, role);
      return NO_CONTENT;
    },
  }),
];
