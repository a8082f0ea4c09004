import assert from 'node:assert/strict';
import { test } from 'node:test';
import { awsWorld, ROLE_ARN, refused } from '../../../testing/backends/aws.ts';

const STATIC = { username: 'app', rotation_period: '1h' };

test('the root key rotates on request and on schedule, and the user is left with one key', async () => {
  const { a, root, keysOf, works, pass } = await awsWorld();
  const rotated = await a.write('aws/config/rotate-root');
  assert.deepEqual([keysOf('engine'), rotated.at('warnings')], [[rotated.text('data.access_key')], null]);
  assert.notEqual(rotated.text('data.access_key'), root.accessKeyId);
  await a.write('aws/config/root', { rotation_period: '1h', secret_key: '' });
  await pass(3602);
  const scheduled = (await a.read('aws/config/root')).text('data.access_key');
  assert.notEqual(scheduled, rotated.text('data.access_key'));
  await a.write('aws/config/root', { disable_automated_rotation: true });
  await pass(7200);
  assert.deepEqual(keysOf('engine'), [scheduled]);
  assert.ok(works(await a.read('aws/creds/reader')));
});

test('a root rotation that stops at any call locks nobody out and leaves no key behind', async () => {
  const { sites, aws, a, keysOf, works, pass } = await awsWorld();
  for (const action of ['CreateAccessKey', 'DeleteAccessKey']) {
    for (const kind of ['unreached', 'lost'] as const) {
      aws.intercept = (call) => (call.action === action ? kind : undefined);
      await sites.settle(a.send('update', 'aws/config/rotate-root'));
      aws.intercept = () => undefined;
      await a.restart();
      await a.write('sys/unseal', { key: a.keys.unseal });
      assert.ok(works(await a.read('aws/creds/reader')));
      await pass(40);
      assert.deepEqual(keysOf('engine'), [(await a.read('aws/config/root')).text('data.access_key')]);
    }
  }
});

test('the previous root key serves until AWS accepts the new one, and again if it never does', async () => {
  const { sites, aws, a, root, keysOf, works, pass } = await awsWorld();
  aws.intercept = ({ keys }) => (keys.accessKeyId === root.accessKeyId ? undefined : 'denied');
  assert.match((await sites.settle(a.write('aws/config/rotate-root'))).text('warnings'), /is still valid/);
  assert.ok(works(await a.read('aws/creds/reader')));
  await refused(a.send('update', 'aws/config/rotate-root'), /not finished/, 500);
  await pass(400);
  assert.equal((await a.read('aws/config/root')).text('data.access_key'), root.accessKeyId);
  await refused(a.send('update', 'aws/config/rotate-root'), /has a second access key/, 500);
  assert.equal(keysOf('engine')?.length, 2);
});

test('a static key works for one more period after its rotation, and ends with its role', async () => {
  const { aws, a, own, keysOf, works, pass } = await awsWorld();
  await a.write('aws/static-roles/app', STATIC);
  const first = await a.read('aws/static-creds/app');
  assert.deepEqual(keysOf('app'), [own.accessKeyId, first.text('data.access_key')]);
  await pass(3602);
  const second = await a.read('aws/static-creds/app');
  assert.deepEqual(
    keysOf('app'),
    [first, second].map((key) => key.text('data.access_key')),
  );
  await a.write('aws/static-roles/app', { rotation_period: 60 });
  await pass(62);
  assert.deepEqual([works(first), works(second)], [false, true]);
  aws.intercept = () => 'unreached';
  await pass(62);
  const overdue = await a.read('aws/static-creds/app');
  assert.ok(works(overdue));
  assert.match(overdue.text('warnings'), /rotation of this key is failing/);
  assert.match((await a.send('delete', 'aws/static-roles/app')).text('warnings'), /will be retried/);
  aws.intercept = () => undefined;
  await pass(70);
  assert.deepEqual([keysOf('app'), (await a.read('aws/static-creds/app')).status], [[], 404]);
});

test("a static role whose first key was lost is finished by the job, and spares the user's own key", async () => {
  const { aws, a, own, keysOf, pass } = await awsWorld();
  for (const kind of ['refused', 'lost'] as const) {
    aws.intercept = ({ action }) => (action === 'CreateAccessKey' ? kind : undefined);
    await refused(a.send('update', 'aws/static-roles/app', STATIC), /failed to create an access key/, 500);
    assert.equal((await a.read('aws/static-roles/app')).status, kind === 'lost' ? 200 : 404);
  }
  aws.intercept = () => undefined;
  await pass(40);
  assert.deepEqual(keysOf('app'), [
    own.accessKeyId,
    (await a.read('aws/static-creds/app')).text('data.access_key'),
  ]);
});

test('a static role takes no user that another role or the engine needs, and stays with its own', async () => {
  const { aws, a, sent } = await awsWorld();
  aws.addUser('other');
  await a.write('aws/static-roles/app', {
    ...STATIC,
    assume_role_arn: ROLE_ARN,
    assume_role_session_name: 's',
    external_id: 'e',
  });
  assert.partialDeepStrictEqual(sent('AssumeRole'), {
    RoleArn: ROLE_ARN,
    RoleSessionName: 's',
    ExternalId: 'e',
  });
  assert.match(aws.calls.at(-1)?.keys.accessKeyId ?? '', /^ASIA/);
  const write = (name: string, body: object) =>
    a.send('update', `aws/static-roles/${name}`, { ...STATIC, ...body });
  await refused(write('twin', {}), /"app" already manages/);
  await refused(write('root', { username: 'engine' }), /user of config\/root/);
  await refused(write('app', { username: 'other' }), /not the one that this role manages/);
  await refused(write('app', { rotation_period: 59 }), /out of range/);
  await refused(write('none', { username: 'none' }), /unable to validate username.*NoSuchEntity/, 500);
  assert.deepEqual((await a.send('list', 'aws/static-roles/')).at('data.keys'), ['app']);
});

test('a static role keeps a given key until its first rotation, without a call to AWS', async () => {
  const { aws, a, own, keysOf, pass } = await awsWorld();
  const key = { access_key: own.accessKeyId, secret_key: own.secretAccessKey };
  await refused(a.send('update', 'aws/static-roles/app', { ...STATIC, ...key }), /must be set together/);
  await a.write('aws/static-roles/app', { ...STATIC, ...key, id: aws.users.get('app')?.id });
  assert.deepEqual(aws.calls, []);
  await pass(3500);
  assert.partialDeepStrictEqual((await a.read('aws/static-creds/app')).at('data'), key);
  await pass(102);
  assert.deepEqual(keysOf('app'), [
    own.accessKeyId,
    (await a.read('aws/static-creds/app')).text('data.access_key'),
  ]);
});
