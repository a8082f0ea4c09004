import assert from 'node:assert/strict';
import { test } from 'node:test';
import { refuse } from '../../../base/testing/aws.ts';
import { waitedFor } from '../../../base/testing/env.ts';
import { awsWorld, refused } from '../../../testing/backends/aws.ts';

async function laggingWorld() {
  const world = await awsWorld();
  const {
    sites: { env },
    aws,
    a,
  } = world;
  await a.write('aws/config/root', { max_retries: -1 });
  return {
    ...world,
    send: (path: string, body = {}) => waitedFor(env, a.send('update', path, body)),
    lag(seconds: number, actions: RegExp) {
      const end = env.clock.now() + seconds * 1000;
      aws.intercept = ({ action }) =>
        actions.test(action) && env.clock.now() < end ? refuse('NoSuchEntity') : undefined;
    },
  };
}

test('a new user that IAM does not show yet is equipped, and keeps its lease until it is deleted', async () => {
  const { aws, send, lag, works, pass } = await laggingWorld();
  lag(3, /PutUserPolicy/);
  const made = await send('aws/creds/reader');
  const lease = { lease_id: made.text('lease_id') };
  lag(60, /./);
  assert.match((await send('sys/leases/revoke', { ...lease, sync: true })).text('errors'), /the user is new/);
  assert.deepEqual([works(made), (await send('sys/leases/lookup', lease)).status], [true, 200]);
  lag(60, /CreateAccessKey/);
  await refused(send('aws/creds/reader'), /NoSuchEntity/, 500);
  await pass(110);
  assert.deepEqual([...aws.users.keys()], ['engine', 'app']);
});

test('"not found" is believed of a group, and of a user that is some minutes old', async () => {
  const { aws, a, pass } = await laggingWorld();
  const lease_id = (await a.read('aws/creds/reader')).text('lease_id');
  await a.write('sys/leases/renew', { lease_id, increment: 500 });
  aws.users.delete(String([...aws.users.keys()].at(-1)));
  await pass(180);
  await a.write('sys/leases/revoke', { lease_id, sync: true });
  await a.write('aws/roles/reader', { iam_groups: 'typo' });
  await refused(a.read('aws/creds/reader'), /group cannot be found/);
});

test('every action may fail once, and no surplus user or key remains', async () => {
  for (const kind of ['throttled', 'lost'] as const) {
    const { aws, send, keysOf, a, own } = await laggingWorld();
    const failingOnce = (path: string, body = {}) => {
      const seen = new Set<string>();
      aws.intercept = ({ action }) => (seen.size < seen.add(action).size ? kind : undefined);
      return send(path, body);
    };
    const made = await failingOnce('aws/creds/reader');
    assert.deepEqual(keysOf(String([...aws.users.keys()].at(-1))), [made.text('data.access_key')]);
    assert.equal(
      (await failingOnce('sys/leases/revoke', { lease_id: made.text('lease_id'), sync: true })).status,
      204,
    );
    assert.deepEqual([...aws.users.keys()], ['engine', 'app']);
    const rotated = await failingOnce('aws/config/rotate-root');
    assert.deepEqual(keysOf('engine'), [rotated.text('data.access_key')]);
    await failingOnce('aws/static-roles/app', { username: 'app', rotation_period: '1h' });
    assert.deepEqual(keysOf('app'), [
      own.accessKeyId,
      (await a.read('aws/static-creds/app')).text('data.access_key'),
    ]);
  }
});

test('a static key and a previous root key are deleted although IAM denies them at first', async () => {
  const { a, own, send, lag, keysOf, pass } = await laggingWorld();
  await a.write('aws/static-roles/app', { username: 'app', rotation_period: '1h' });
  lag(30, /DeleteAccessKey/);
  assert.match((await a.send('delete', 'aws/static-roles/app')).text('warnings'), /will be retried/);
  const rotated = await send('aws/config/rotate-root');
  assert.match(rotated.text('warnings'), /is still valid/);
  await pass(70);
  assert.deepEqual([keysOf('app'), keysOf('engine')], [[own.accessKeyId], [rotated.text('data.access_key')]]);
});
