import assert from 'node:assert/strict';
import { test } from 'node:test';
import { withVariables } from '../testing/proxies.ts';
import { awsOnDemand } from './on-demand.ts';

test("the server's own credentials come from its environment, and cross no network in the clear", async (t) => {
  withVariables(t, {
    ...{ AWS_ACCESS_KEY_ID: 'AKIAOWN', AWS_SECRET_ACCESS_KEY: 'secret', AWS_SESSION_TOKEN: 'token' },
    ...{ AWS_PROFILE: '', AWS_REGION: 'eu-west-1', AWS_EC2_METADATA_DISABLED: 'true' },
  });
  const ambient = awsOnDemand.ambient ?? assert.fail();
  const keys = { accessKeyId: 'AKIAOWN', secretAccessKey: 'secret', sessionToken: 'token' };
  for (const endpoint of ['', 'iam.test', 'http://127.0.0.1:1'])
    assert.deepEqual(await ambient.keys(endpoint), keys);
  await assert.rejects(ambient.keys('http://iam.test'), { kind: 'refused', message: /plain http/ });
  assert.equal(ambient.region(), 'eu-west-1');
});
