/** auth/<mount>/config/sts: the IAM roles for lookups in other accounts. */
import { awsAuthStsRole, awsAuthStsRoles } from '@holdfast/api/endpoints/aws-auth';
import { badRequest } from '../../../base/refusal.ts';
import { deleting, type Route, route } from '../../../model/logical/context.ts';
import { namesIn } from '../../../model/logical/page.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { ReadTx } from '../../../storage/barrier/store.ts';

export type StsRole = { readonly arn: string; readonly externalId: string };

export const STS_ROLES = 'config/sts/';

export function getStsRole(view: ReadTx, accountId: string): Promise<StsRole | undefined> {
  return getJson<StsRole>(view, STS_ROLES + accountId);
}

export const stsRoleRoutes: readonly Route[] = [
  route(awsAuthStsRoles, { list: namesIn(STS_ROLES) }),
  route(
    awsAuthStsRole,
    {
      async read({ view, fields }) {
        const role = await getStsRole(view, fields.account_id);
        if (role === undefined) return {};
        return {
          data: { sts_role: role.arn, ...(role.externalId !== '' && { external_id: role.externalId }) },
        };
      },
      async update({ view, fields }) {
        const before = await getStsRole(view, fields.account_id);
        const arn = fields.sts_role ?? before?.arn;
        if (arn === undefined) throw badRequest('missing sts role');
        if (arn === '') throw badRequest('sts role cannot be empty');
        const role: StsRole = { arn, externalId: fields.external_id ?? before?.externalId ?? '' };
        putJson(view, STS_ROLES + fields.account_id, role);
        return NO_CONTENT;
      },
      delete: deleting(({ fields }) => STS_ROLES + fields.account_id),
    },
    async ({ view, fields }) => (await getStsRole(view, fields.account_id)) !== undefined,
  ),
];
