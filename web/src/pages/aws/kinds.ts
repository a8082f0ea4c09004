/** The tabs of an AWS engine, and the names of its fields. Pure. */
import { awsRole, awsRoles, awsStaticRole, awsStaticRoles } from '@holdfast/api/endpoints/aws';
import { awsRoute } from '../../route-paths.ts';
import type { Engine } from '../accounts/engine.ts';

export const AWS: Engine = {
  purpose: 'Issues IAM users and STS credentials, and rotates the access keys of existing users.',
  type: 'aws',
  route: awsRoute,
  kinds: [
    {
      tab: 'roles',
      one: 'role',
      many: 'Roles',
      list: awsRoles,
      item: awsRole,
      purpose:
        'A role generates AWS credentials for each request, with the root credentials under Configuration.',
      afterDeletion: 'Its credentials remain until they expire.',
    },
    {
      tab: 'static-roles',
      one: 'static role',
      many: 'Static roles',
      list: awsStaticRoles,
      item: awsStaticRole,
      purpose: 'A static role rotates the access key of an existing IAM user.',
      afterDeletion: 'Its access keys are deleted in AWS. The IAM user stays.',
    },
  ],
  moreTabs: [{ tab: 'configuration', many: 'Configuration', reads: 'config/root' }],
};

export const LABELS: Readonly<Record<string, string>> = {
  access_key: 'Access key ID',
  secret_key: 'Secret access key',
  username: 'IAM user',
  assume_role_arn: 'IAM role ARN',
  assume_role_session_name: 'Session name',
  lease: 'Default TTL',
  lease_max: 'Maximum TTL',
  max_sts_ttl: 'Maximum STS TTL',
  max_retries: 'Maximum retries',
};
