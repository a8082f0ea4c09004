/** The AWS secrets engine on a real server, with the SDK's retries, against an IAM that misbehaves. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { HttpFault } from '../../../server/src/outside/testing/faults.ts';
import { startSite } from '../../../tools/cluster/builder.ts';
import { awsError, startIam } from '../../acceptance/iam.ts';

const THROTTLING = awsError(400, 'Throttling');

const CASES: readonly (readonly [planned: readonly HttpFault[], status: number, retries?: number])[] = [
  [['hang'], 200],
  [['lag', 'reset'], 200],
  [['fail', 'pass', 'throttle'], 200],
  [['lose', 'pass', 'lose'], 200],
  [[THROTTLING, THROTTLING], 200],
  [[THROTTLING, THROTTLING], 500, 1],
  [['pass', awsError(404, 'NoSuchEntity')], 200],
  [[awsError(403, 'AccessDenied')], 400],
];

test('a transient failure of IAM ends in one user with one key, and a lasting one in none', async (t) => {
  const site = await startSite(t, 'iam');
  await Promise.all(
    CASES.map(async ([planned, status, max_retries], at) => {
      using iam = await startIam();
      await site.must('POST', `sys/mounts/aws${at}`, { type: 'aws' });
      await site.must('POST', `aws${at}/config/root`, { ...iam.config, max_retries });
      await site.must('POST', `aws${at}/roles/r`, { credential_type: 'iam_user' });
      iam.faults.plan(planned);
      const answer = await site.call('GET', `aws${at}/creds/r`, undefined, { timeoutMs: 60_000 });
      assert.equal(answer.status, status, `${JSON.stringify(planned)}: ${answer.text}`);
      assert.deepEqual(
        [...iam.aws.users.values()].slice(1).map(({ keys }) => keys.map(({ accessKeyId }) => accessKeyId)),
        status === 200 ? [[answer.json.data.access_key]] : [],
      );
    }),
  );
});
