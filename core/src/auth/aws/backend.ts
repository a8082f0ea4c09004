/** Logins of IAM principals and EC2 instances. */
import { isObject } from '@holdfast/api/values';
import type { Backend } from '../../logical/backend.ts';
import { CORE_PLUGIN_VERSION } from '../../mounts/catalog.ts';
import { ACCESS_LIST } from './access-list.ts';
import { awsPutBack } from './put-back.ts';
import { awsRenewal, awsRenewalCheck } from './renewal.ts';
import { awsAuthRoutes } from './routes.ts';
import { tidyJob } from './tidy.ts';

export const awsAuthBackend: Backend = {
  name: 'aws',
  kind: 'auth',
  version: CORE_PLUGIN_VERSION,
  routes: awsAuthRoutes,
  localPaths: [ACCESS_LIST],
  roleOfToken: ({ internal }) => (isObject(internal) ? String(internal['roleName']) : undefined),
  renewedTimes: awsRenewal,
  renewalCheck: awsRenewalCheck,
  jobs: [tidyJob],
  putBack: awsPutBack,
};
