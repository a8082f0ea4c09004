import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AwsFailureKind } from '../../base/aws.ts';
import { createScope } from '../../base/scope.ts';
import { FakeAws } from '../../base/testing/aws.ts';
import { unreachableOutside } from '../../base/testing/outside.ts';
import { type AwsAccess, awsClient } from './aws-client.ts';
import type { ExternalContext } from './external-call.ts';

function account() {
  const aws = new FakeAws({ now: () => 0 });
  const keys = aws.addUser('root');
  const env = { clock: { monotonic: () => 0 } };
  // The client needs nothing else of an external context.
  const external = {
    env,
    outside: { ...unreachableOutside, aws },
    signal: createScope().signal,
  } as unknown as ExternalContext;
  const client = (access: Partial<AwsAccess> = {}) =>
    awsClient(external, { service: 'iam', keys, region: '', endpoint: '', retriesMax: -1, ...access });
  return { aws, keys, client };
}

test('a call is retried unless it was refused or may have created something', async () => {
  for (const [action, kind, attempts] of [
    ['CreateAccessKey', 'unreached', 4],
    ['CreateAccessKey', 'throttled', 4],
    ['CreateAccessKey', 'lost', 1],
    ['GetUser', 'lost', 4],
    ['TagUser', 'lost', 4],
    ['GetUser', 'refused', 1],
  ] as const satisfies readonly (readonly [string, AwsFailureKind, number])[]) {
    const { aws, client } = account();
    aws.intercept = () => kind;
    await assert.rejects(client()(action), { kind });
    assert.equal(aws.calls.length, attempts, `${action} ${kind}`);
  }
});

test("a mount without keys uses the server's, where it may", async () => {
  const { aws, keys, client } = account();
  await assert.rejects(client({ keys: undefined })('GetUser'), /may not use the server's own/);
  aws.ambient = { region: () => 'eu-west-1', keys: async () => keys, forget: () => undefined };
  await client({ keys: undefined })('GetUser');
  assert.deepEqual(
    aws.calls.map(({ region }) => region),
    ['eu-west-1'],
  );
});

test('a change stays in doubt when its retries are throttled', async () => {
  const { aws, client } = account();
  aws.intercept = () => (aws.calls.length === 1 ? 'lost' : 'throttled');
  await assert.rejects(
    client()('CreateUser', { UserName: 'new' }, async () => undefined),
    { kind: 'lost' },
  );
  assert.deepEqual([aws.calls.length, aws.users.has('new')], [4, true]);
});
