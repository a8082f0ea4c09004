/** Exports the roles of an aws auth mount to Vault or OpenBao, and the data that its tokens need for a renewal. */
import { canonicalArn } from '../../../backends/auth/aws/arn.ts';
import type { Ec2Login } from '../../../backends/auth/aws/ec2-login.ts';
import type { IamLogin } from '../../../backends/auth/aws/iam-login.ts';
import { getRole, ROLE_FIELDS, type Role } from '../../../backends/auth/aws/role.ts';
import { INFERRED_TYPE } from '../../../backends/auth/aws/role-fields.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { Exporter, ExportItem } from '../../contract/exporter.ts';
import { decisionsOf } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { TWINS, VERSION_MAX } from './aws-role.ts';
import { fieldsWithToken } from './token-fields-export.ts';

export async function roleFields(item: ExportItem): Promise<Json> {
  const role = item.json<Role>();
  const fields = await fieldsWithToken(item, role, TWINS, {
    ...decisionsOf(ROLE_FIELDS),
    id: 'role_id',
    authType: 'auth_type',
    boundPrincipalIds: 'bound_iam_principal_id_list',
    hmacKey: 'hmac_key',
  });
  return { version: VERSION_MAX, ...fields, inferred_entity_type: role.inferredRegion && INFERRED_TYPE };
}

/** Returns the `internal_data` and metadata with which the target renews a token of this method. */
export const awsLoginFields: NonNullable<Exporter['login']> = async ({ view }, { internal, metadata }) => {
  // The cast is safe, because this backend's login stored the value.
  const login = internal as IamLogin | Ec2Login | undefined;
  const role = login && (await getRole(view, login.roleName));
  if (login === undefined || role?.authType !== login.type)
    throw new Unconvertible('the role of its login is unknown or deleted');
  if (login.type === 'ec2') {
    const { instanceId, region, accountId } = login.document;
    return { internal_data: { instance_id: instanceId, region, account_id: accountId } };
  }
  const { principal, roleName } = login;
  return {
    internal_data: {
      role_name: roleName,
      role_id: metadata['role_id'] ?? role.id,
      canonical_arn: canonicalArn(principal),
      client_user_id: principal.uniqueId,
      account_id: principal.accountId,
      inferred_entity_id: role.inferredRegion === '' ? '' : principal.session,
      inferred_aws_region: role.inferredRegion,
    },
    // Vault treats a token without it as that of an EC2 login.
    metadata: { ...metadata, auth_type: login.type },
  };
};
