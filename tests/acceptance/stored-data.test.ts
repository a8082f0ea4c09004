/**
 * The data of earlier releases opens completely. Each `stored/format-N.tar.gz` has the folders of a primary and its DR secondary
 * as that release left them, with their keys and tokens; their cluster ports are part of the data. Format 4 is the pair of format
 * 3 after 0.3.0 has rotated its root key, set the group policy mode `any`, and deleted a mount.
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { until } from '../../tools/cluster/node.ts';
import { call, Sample } from './stored/sample.ts';

for (const format of [1, 2, 3, 4]) {
  test(`a pair of format ${format} opens with everything that was in it, follows again, and rotates its root key`, (t) =>
    opens(t, format));
}

async function opens(t: TestContext, format: number): Promise<void> {
  const sample = Sample.unpack(t, `format-${format}`);
  const keys = sample.json('keys');
  const [A, B] = await Promise.all([sample.start('a'), sample.start('b')]);
  for (const address of [A, B])
    for (const key of keys.unseal_keys_b64.slice(1)) await call(address, 'sys/unseal', '', 'PUT', { key });
  const root: string = keys.root_token;
  const read = async (path: string, token = root) => (await call(A, path, token)).data;

  const newest = await read('secret/data/app/db');
  assert.deepEqual([newest.data.password, newest.metadata.version], ['pässword-3', 3]);
  assert.equal((await read('secret/data/app/db?version=2')).data.password, 'pässword-2');
  assert.deepEqual((await read('secret/metadata/app/db')).custom_metadata, { owner: 'ops' });
  assert.equal((await call(A, 'kv1/many', root, 'LIST')).data.keys.length, 200);
  assert.deepEqual((await read('kv1/many/77')).list, [1, 2.5, true, null, { a: 'ü' }]);
  assert.equal((await read('sys/mounts'))['moved/'].type, 'kv');
  assert.match((await read('sys/policies/acl/app')).policy, /secret\/data\/app/);
  assert.deepEqual((await read('identity/entity/name/ann2')).metadata, { team: 'x' });
  assert.equal((await read('auth/token/roles/deploy')).token_period, 86_400);
  const { auth } = await call(A, 'auth/userpass/login/ann', '', 'PUT', { password: 's3cret' });
  assert.equal((await read('secret/data/app/db', auth.client_token)).data.password, 'pässword-3');
  assert.equal((await call(A, 'secret/data/after', root, 'PUT', { data: { upgrade: 1 } })).data.version, 1);
  if (format >= 2) {
    const engines = sample.json('engines');
    const write = (path: string, body: unknown) => call(A, path, root, 'PUT', body);
    for (const [path, before] of Object.entries(engines.reads))
      assert.partialDeepStrictEqual(await read(path), before, path);
    for (const [name, ciphertext] of engines.ciphertexts)
      assert.ok((await write(`transit/decrypt/${name}`, { ciphertext })).data.plaintext, name);
    assert.equal((await read('pki/cert/ca')).certificate.trim(), engines.root.trim());
  }
  if (format >= 3) {
    const { reads, tokens, revoked } = sample.json('features');
    for (const [path, before] of Object.entries(reads))
      assert.partialDeepStrictEqual(await read(path), before, path);
    for (const kind of ['service', 'batch'])
      assert.equal((await read('team/eu/kv/data/who', tokens['team/eu'][kind])).data.name, 'team/eu');
    await assert.rejects(read('team/kv/data/who', revoked), /: 403 /);
    await assert.rejects(read('locked/kv/data/who', tokens.locked.service), /: 503 /);
  }
  if (format >= 4) {
    assert.equal((await read('sys/config/group-policy-application')).group_policy_application_mode, 'any');
    assert.deepEqual(await read('kv1/rotated'), { by: '0.3.0' });
    assert.match(JSON.stringify(await read('sys/recovery/deleted')), /"retired\/"/);
  }
  assert.equal((await read('sys/replication/merkle-check')).merkle_corruption_report.corrupted_root, false);

  const status = async (address: string) => (await call(address, 'sys/replication/dr/status')).data;
  const follows = () =>
    until('the secondary follows and has the same root', async () => {
      const [one, two] = [await status(A), await status(B)];
      return two.state === 'stream-wals' && one.merkle_root === two.merkle_root;
    });
  await follows();
  assert.deepEqual((await status(A)).known_secondaries, ['b']);

  await call(A, 'sys/rotate/root', root, 'PUT');
  await follows();
  await call(A, 'sys/seal', root, 'PUT');
  for (const key of keys.unseal_keys_b64.slice(1)) await call(A, 'sys/unseal', '', 'PUT', { key });
  assert.equal((await read('sys/key-status')).root_key_generation, format >= 4 ? 3 : 2);
  assert.equal((await read('secret/data/app/db')).data.password, 'pässword-3');
}
