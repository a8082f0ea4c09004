/** Exports the roles of an aws auth mount to Vault or OpenBao, and the data that its tokens need for a renewal. */
import { canonicalArn } from '../../../backends/auth/aws/arn.ts';
import type { Ec2Login } from '../../../backends/auth/aws/ec2-login.ts';
import type { IamLogin } from '../../../backends/auth/aws/iam-login.ts';
import { getRole, ROLES, type Role } from '../../../backends/auth/aws/role.ts';
import { INFERRED_TYPE } from '../../../backends/auth/aws/role-fields.ts';
import type { Exporter, ExportItem } from '../../contract/exporter.ts';
import { fieldsOf } from '../../contract/fields.ts';
import { Unconvertible } from '../../source/storage.ts';
import { TWINS, VERSION_MAX } from './aws-role.ts';
import { IN_TOKEN_FIELDS, storedTokenFields } from './token-fields-export.ts';

export async function exportRole(item: ExportItem): Promise<void> {
  const role = item.json<Role>();
  const path = ROLES + item.name;
  item.put(path, {
    version: VERSION_MAX,
    ...fieldsOf(role, {
      id: 'role_id',
      authType: 'auth_type',
      bound_account_id: 'bound_account_id_list',
      bound_region: 'bound_region_list',
      bound_ami_id: 'bound_ami_id_list',
      bound_iam_instance_profile_arn: 'bound_iam_instance_profile_arn_list',
      bound_iam_role_arn: 'bound_iam_role_arn_list',
      bound_ec2_instance_id: 'bound_ec2_instance_id_list',
      bound_vpc_id: 'bound_vpc_id_list',
      bound_subnet_id: 'bound_subnet_id_list',
      boundPrincipalArns: 'bound_iam_principal_arn_list',
      boundPrincipalIds: 'bound_iam_principal_id_list',
      resolvesIds: 'resolve_aws_unique_ids',
      inferredRegion: (region) => ({
        inferred_aws_region: region,
        inferred_entity_type: region === '' ? '' : INFERRED_TYPE,
      }),
      tagKey: 'role_tag',
      hmacKey: 'hmac_key',
      allowMigration: 'allow_instance_migration',
      isSingleLogin: 'disallow_reauthentication',
      token: IN_TOKEN_FIELDS,
      oldNames: IN_TOKEN_FIELDS,
    }),
    ...(await storedTokenFields(item, path, role, TWINS)),
  });
  item.verify(path);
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
