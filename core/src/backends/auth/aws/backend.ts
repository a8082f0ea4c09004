/** Logins of IAM principals and EC2 instances. */

import { isObject } from '@holdfast/api/values';
import type { Backend } from '../../../model/logical/backend.ts';
import { keysAt } from '../../../model/logical/key-material.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { SECONDARY_AGENDA } from '../../accounts/agenda.ts';
import { ACCESS_LIST } from './access-list.ts';
import { awsPutBack } from './put-back.ts';
import { awsAuthRecovery } from './recovery.ts';
import { awsRenewal, awsRenewalCheck } from './renewal.ts';
import { rotationJob } from './rotate-root.ts';
import { awsAuthRoutes } from './routes.ts';
import { tidyJob } from './tidy.ts';

export const awsAuthBackend: Backend = {
  name: 'aws',
  kind: 'auth',
  version: CORE_PLUGIN_VERSION,
  callsPerRequest: true,
  routes: awsAuthRoutes,
  roleOfToken: ({ internal }) => (isObject(internal) ? String(internal['roleName']) : undefined),
  localPaths: [ACCESS_LIST, SECONDARY_AGENDA],
  keyMaterial: keysAt([[/^root\/key$/, 'config/client']], ['config/client']),
  renewedTimes: awsRenewal,
  renewalCheck: awsRenewalCheck,
  jobs: [tidyJob, rotationJob],
  recovery: awsAuthRecovery,
  putBack: awsPutBack,
};
