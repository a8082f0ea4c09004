/** Checks that a lease's IAM user is deleted on the promoted cluster, although IAM fails and lags behind. */
import assert from 'node:assert/strict';
import { refuse } from '@holdfast/core/base/testing/aws';
import { startIam } from '../acceptance/iam.ts';
import type { Deployment } from './deployment.ts';

export async function withCloudUser(deployment: Deployment, failOver: () => Promise<void>): Promise<void> {
  using iam = await startIam();
  const former = await deployment.primary.active();
  await former.must('POST', 'sys/mounts/cloud', { type: 'aws', local: true });
  await former.must('POST', 'cloud/config/root', iam.config);
  await former.must('POST', 'cloud/roles/app', { credential_type: 'iam_user' });
  const { lease_id } = await former.must('GET', 'cloud/creds/app');
  await deployment.settle();
  await failOver();
  let lookups = 0;
  iam.aws.intercept = ({ action }) =>
    action === 'ListAccessKeys' && lookups++ === 0 ? refuse('NoSuchEntity') : undefined;
  iam.faults.plan(['fail']);
  const promoted = await deployment.primary.active();
  await promoted.must('PUT', 'sys/leases/revoke', { lease_id, sync: true });
  assert.deepEqual([...iam.aws.users.keys()], ['root'], 'an IAM user has outlived its lease');
  await promoted.must('DELETE', 'sys/mounts/cloud');
}
