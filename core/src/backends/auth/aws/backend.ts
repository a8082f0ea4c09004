/** Logins of IAM principals and EC2 instances. */

import { isObject } from '@holdfast/api/values';
import type { Backend } from '../../../model/logical/backend.ts';
import { type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { awsAuthRecovery } from './recovery.ts';
import { awsRenewal, awsRenewalCheck, loginOf } from './renewal.ts';
import { rotationJob } from './rotate-root.ts';
import { awsAuthRoutes } from './routes.ts';
import { awsAuthKeys } from './storage-keys.ts';
import { tidyJob } from './tidy.ts';

const SERVING: Serving = { inSnapshots: /^(?:roles?(?:\/|$)|config\/(?!rotate))/ };

export const awsAuthBackend: Backend = {
  name: 'aws',
  kind: 'auth',
  version: CORE_PLUGIN_VERSION,
  keys: awsAuthKeys,
  callsPerRequest: true,
  routes: served(SERVING, awsAuthRoutes),
  roleOfToken: ({ internal }) => (isObject(internal) ? String(internal['roleName']) : undefined),
  renewedTimes: awsRenewal,
  mustAdmitRenewal: loginOf,
  renewalCheck: awsRenewalCheck,
  jobs: [tidyJob, rotationJob],
  recovery: awsAuthRecovery,
};
