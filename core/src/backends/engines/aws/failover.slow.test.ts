/** What a cluster does about IAM users and access keys whose WAL entries never reached it. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { leaseKey } from '../../../model/tokens/keys.ts';
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import { awsWorld, POLICY } from '../../../testing/backends/aws.ts';
import { Regions } from '../../../testing/regions.ts';
import { DR, PERFORMANCE, type Site, Sites } from '../../../testing/sites.ts';

const LEASE = { secondaries: 1, ttlMs: 4000 };

const rootKeyOf = async (site: Site) => (await site.read('aws/config/root')).text('data.access_key');

/** With the static role `app`, and a DR secondary. Only a role for IAM users makes a failover search for them. */
async function awsPair(type = 'federation_token', safety: Parameters<typeof awsWorld>[1] = {}) {
  const world = await awsWorld(new Sites(), safety, type);
  const { sites, a } = world;
  const b = await sites.add('b');
  await a.write('aws/static-roles/app', { username: 'app', rotation_period: 1000 });
  await a.write(`${DR}/primary/enable`);
  await sites.enable(a, b);
  return {
    ...{ ...world, b },
    async failOver() {
      await sites.settle(a.write(`${DR}/primary/demote`));
      await sites.settle(b.operate('promote'));
    },
    async putBack() {
      await sites.rejoin(b, a);
      const id = (await b.read(`${DR}/put-back`)).text('data.sets.0.id');
      await sites.settle(b.write(`${DR}/put-back/${id}`, { all: true }));
    },
  };
}

test('users without a lease live as long as their leases would have, and those of others stay', async () => {
  const { sites, aws, a, b, root, works, pass, failOver } = await awsPair('iam_user');
  const long = 'a-role-whose-name-is-as-long-as-the-template-allows';
  await a.write(`aws/roles/${long}`, { credential_type: 'iam_user', policy_document: POLICY });
  await sites.part(a, b);
  await a.write('sys/policies/acl/all', { policy: 'path "aws/*" { capabilities = ["read"] }' });
  const pod = { policies: 'all', display_name: 'kubernetes-payments-a-service-account-with-a-long-name' };
  const token = (await a.write('auth/token/create', pod)).text('auth.client_token');
  await a.write('aws/roles/lost', { credential_type: 'iam_user' });
  const users = await Promise.all(
    ['reader', long, 'lost'].map((role) => a.send('read', `aws/creds/${role}`, {}, token)),
  );
  await a.write('sys/mounts/other', { type: 'aws' });
  await a.write('other/config/root', { access_key: root.accessKeyId, secret_key: root.secretAccessKey });
  await a.write('other/roles/reader', { credential_type: 'iam_user' });
  const foreign = await a.read('other/creds/reader');
  await failOver();
  await pass(6);
  assert.equal(sites.env.metrics.value('holdfast.aws.recovered_users'), 3);
  assert.equal((await b.send('list', 'sys/leases/lookup/aws/creds/reader/')).at('data.keys.length'), 1);
  await pass(90);
  assert.deepEqual(users.map(works), [true, true, true]);
  await pass(10);
  assert.deepEqual([users.some(works), works(foreign), aws.users.size], [false, true, 3]);
});

for (const [what, isLost, operation, path] of [
  ['a user that was revoked', false, 'update', 'sys/leases/revoke-prefix/aws'],
  ['a lost user whose mount was disabled', true, 'delete', 'sys/mounts/aws'],
] as const) {
  test(`${what} after the search listed it gets no lease`, async (t) => {
    const { sites, aws, a, b, works, pass, failOver } = await awsPair('iam_user');
    if (isLost) await sites.part(a, b);
    const user = await a.read('aws/creds/reader');
    if (!isLost) await sites.inSync(a, b);
    const [call, delivery] = [aws.call.bind(aws), Promise.withResolvers<void>()];
    t.mock.method(aws, 'call', async (sent: Parameters<typeof call>[0]) => {
      const answer = await call(sent);
      if (sent.action === 'ListUsers') await delivery.promise;
      return answer;
    });
    await failOver();
    await pass(6);
    assert.ok(aws.calls.some(({ action }) => action === 'ListUsers'));
    assert.equal((await sites.settle(b.send(operation, path))).status, 204);
    assert.equal(works(user), isLost);
    delivery.resolve();
    await pass(2);
    assert.equal(sites.env.metrics.value('holdfast.aws.recovered_users') ?? 0, 0);
  });
}

test('the previous root key is deleted only after the secondary has the new one', async () => {
  const { sites, a, b, root, keysOf, works, pass, failOver } = await awsPair();
  await sites.part(a, b);
  assert.match((await sites.settle(a.write('aws/config/rotate-root'))).text('warnings'), /is still valid/);
  await pass(600);
  assert.deepEqual(keysOf('engine'), [root.accessKeyId, await rootKeyOf(a)]);
  sites.network.heal(a.address, b.address);
  await sites.inSync(a, b);
  await pass(62);
  assert.deepEqual(keysOf('engine'), [await rootKeyOf(a)]);
  await sites.settle(a.write('aws/config/rotate-root'));
  await failOver();
  assert.deepEqual(keysOf('engine'), [await rootKeyOf(b)]);
  assert.ok(works(await sites.settle(b.read('aws/creds/reader'))));
});

test('a lost root rotation locks nobody out, and put-back finishes it', async () => {
  const { sites, a, b, keysOf, works, pass, failOver, putBack } = await awsPair();
  await sites.part(a, b);
  const lost = (await sites.settle(a.write('aws/config/rotate-root'))).text('data.access_key');
  await failOver();
  assert.ok(works(await b.read('aws/creds/reader')));
  await putBack();
  await pass(6);
  assert.deepEqual([keysOf('engine'), await rootKeyOf(b)], [[lost], lost]);
});

test('a root key that is put back after its deletion in AWS gives way to the one that works', async () => {
  const { sites, aws, a, b, root, works, pass, failOver, putBack } = await awsPair();
  await sites.part(a, b);
  await sites.settle(a.write('aws/config/rotate-root'));
  await failOver();
  aws.users.get('engine')?.keys.pop();
  await putBack();
  assert.ok(works(await sites.settle(b.read('aws/creds/reader'))));
  await pass(400);
  assert.equal(await rootKeyOf(b), root.accessKeyId);
});

test('after one lost static rotation both keys keep their period, and after two the role gets a new key', async () => {
  for (const rotations of [1, 2]) {
    const { sites, a, b, works, pass, failOver } = await awsPair();
    const known = await a.read('aws/static-creds/app');
    await sites.part(a, b);
    for (let round = 0; round < rotations; round++) await pass(1002);
    const lost = await a.read('aws/static-creds/app');
    await failOver();
    await pass(6);
    const current = await b.read('aws/static-creds/app');
    assert.deepEqual([works(current), works(lost)], [true, true]);
    assert.equal(current.text('data.access_key') === known.text('data.access_key'), rotations === 1);
    await pass(1002);
    assert.equal(works(lost), false);
  }
});

test('nothing changes in AWS without the write lease', async () => {
  const { sites, aws, a, b, pass } = await awsPair('iam_user', { writeLease: LEASE });
  await a.write('aws/creds/reader');
  await sites.part(a, b);
  const before = structuredClone(aws.users);
  await pass(1100);
  for (const [operation, path] of [
    ['read', 'creds/reader'],
    ['update', 'config/rotate-root'],
    ['delete', 'static-roles/app'],
  ] as const)
    assert.equal((await sites.settle(a.send(operation, `aws/${path}`))).status, 503, path);
  assert.deepEqual(aws.users, before);
});

test('a performance secondary creates its own users, forwards rotations, and deletes its users with the mount', async () => {
  const regions = new Regions();
  const { aws, a, works, pass } = await awsWorld(regions);
  const b = await regions.add('b');
  await regions.settle(a.write(`${PERFORMANCE}/primary/enable`));
  await regions.join(a, b);
  const user = await b.read('aws/creds/reader');
  await regions.settle(b.write('aws/static-roles/app', { username: 'app', rotation_period: '1h' }));
  await regions.settle(b.write('aws/config/rotate-root'));
  await pass(3);
  assert.deepEqual([works(user), works(await b.read('aws/static-creds/app'))], [true, true]);
  assert.equal((await a.send('list', 'sys/leases/lookup/aws/creds/reader/')).status, 404);
  await regions.settle(a.send('delete', 'sys/mounts/aws'));
  await pass(6);
  assert.deepEqual([...aws.users.keys()], ['engine', 'app']);
});

test('in a namespace too, the previous root key waits for the secondary and a lost user is deleted', async () => {
  const { sites, aws, a, b, works, pass, failOver } = await awsPair();
  const { accessKeyId: access_key, secretAccessKey: secret_key } = aws.addUser('team');
  await a.write('sys/namespaces/team');
  await a.write('team/sys/mounts/aws', { type: 'aws', config: { default_lease_ttl: 50 } });
  await sites.settle(a.write('team/aws/config/root', { access_key, secret_key }));
  await sites.settle(a.write('team/aws/roles/reader', { credential_type: 'iam_user' }));
  await sites.part(a, b);
  const lost = await a.read('team/aws/creds/reader');
  assert.match(
    (await sites.settle(a.write('team/aws/config/rotate-root'))).text('warnings'),
    /is still valid/,
  );
  await failOver();
  await pass(6);
  assert.ok(works(lost));
  await pass(50);
  assert.equal(works(lost), false);
});

test("after a move into a namespace a secondary deletes its users as the server, and not at the tenant's endpoint", async () => {
  const regions = new Regions();
  const { aws, a, root, pass } = await awsWorld(regions);
  aws.ambient = { region: () => undefined, keys: async () => root, forget: () => undefined };
  await a.write('aws/config/root', { access_key: '' });
  await a.write('sys/namespaces/team');
  const b = await regions.add('b');
  await regions.settle(a.write(`${PERFORMANCE}/primary/enable`));
  await regions.join(a, b);
  assert.equal((await regions.settle(b.read('aws/creds/reader'))).status, 200);
  const { ambient } = aws;
  delete aws.ambient;
  await a.write('sys/remount', { from: 'aws', to: 'between' });
  await pass(2);
  assert.equal(aws.users.size, 3);
  aws.ambient = ambient;
  regions.network.cut(a.address, b.address);
  await a.write('sys/remount', { from: 'between', to: 'team/aws' });
  await a.write('team/aws/config/root', { iam_endpoint: 'https://tenant.test' });
  regions.network.heal(a.address, b.address);
  await regions.inStep(a, b);
  await pass(12);
  assert.deepEqual([...aws.users.keys()], ['engine', 'app']);
  assert.deepEqual(
    aws.calls.filter(({ endpoint }) => endpoint !== ''),
    [],
  );
});

test('it keeps the lease of a user of version 0.2.0 until the moved mount has credentials', async () => {
  const regions = new Regions();
  const { aws, a, root, pass } = await awsWorld(regions);
  aws.ambient = { region: () => undefined, keys: async () => root, forget: () => undefined };
  await a.write('aws/config/root', { access_key: '' });
  await a.write('sys/namespaces/team');
  const b = await regions.add('b');
  await regions.settle(a.write(`${PERFORMANCE}/primary/enable`));
  await regions.join(a, b);
  const key = leaseKey((await regions.settle(b.read('aws/creds/reader'))).text('lease_id'));
  await b.vault.core.store.transact(async (tx) => {
    const lease = await getJson<{ internal: object }>(tx, key);
    putJson(tx, key, {
      ...lease,
      internal: { ...lease?.internal, serverAccess: undefined, createTime: undefined },
    });
  });
  await a.write('sys/remount', { from: 'aws', to: 'team/aws' });
  await pass(2);
  assert.equal(aws.users.size, 3);
  await a.write('team/aws/config/root', { access_key: root.accessKeyId, secret_key: root.secretAccessKey });
  await pass(12);
  assert.deepEqual([...aws.users.keys()], ['engine', 'app']);
});
