/**
 * The data of earlier releases opens completely. Each `stored/format-N.tar.gz` has the folders of a primary and its DR secondary
 * as that release left them, with their keys and tokens; their cluster ports are part of the data. Format 4 is the pair of format
 * 3 after 0.3.0 has rotated its root key, set the group policy mode `any`, and deleted a mount.
 * `stored/write-pair.ts` describes the samples of later releases.
 */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { type AnyJson, callPlain } from '../../tools/cluster/api.ts';
import { type Launch, until } from '../../tools/cluster/node.ts';
import { withClockOf } from '../chaos/tool-launch.ts';
import { drStatus, follows, operatorToken, Sample } from './stored/sample.ts';

const DR = 'sys/replication/dr';

for (const format of [1, 2, 3, 4]) {
  test(`a pair of format ${format} opens with everything that was in it, follows again, and rotates its root key`, (t) =>
    opens(t, format));
}

/** A release that does not stage the differences of a sync leaves a mix of two states, which must not take over. */
const RELEASES = [
  { version: '0.4.0', stagesDifferences: false },
  { version: '0.5.0', stagesDifferences: true },
];

for (const { version, stagesDifferences } of RELEASES) {
  test(`a pair that failed over under ${version} opens with its plugin, reports, backups and stranded set`, async (t) => {
    const sample = Sample.unpack(t, `rejoined-${version}`);
    sample.installPlugin();
    const [a, b] = await Promise.all([open(sample, 'a'), open(sample, 'b')]);
    await follows(b.address, a.address);
    await assertData(b);
    await assertPluginLeaseEnds(b);
    await assertReports(b, a);
    await assertBackups(b);
    await assertLostWritesReturn(b, a);
  });

  test(`a rejoin that was interrupted under ${version} completes, and keeps the lost writes`, async (t) => {
    const sample = Sample.unpack(t, `rejoining-${version}`);
    sample.installPlugin();
    const [a, address] = await Promise.all([open(sample, 'a'), sample.start('b')]);
    assert.equal((await a.read(`${DR}/readiness`, '')).can_take_over, stagesDifferences);

    const b = await unseal(sample, address);
    await follows(b.address, a.address);
    await assertData(b);
    await assertLostWritesReturn(b, a);
  });
}

test('a pair that 0.5.0 has exported stays out of service, and returns with its data', async (t) => {
  const sample = Sample.unpack(t, 'exported-0.5.0');
  const [a, b] = await Promise.all([open(sample, 'a'), open(sample, 'b')]);
  await follows(a.address, b.address);
  await assert.rejects(a.read('secret/data/app'), /: 503 .*was exported/);
  await assert.rejects(a.write('auth/userpass/login/ann', { password: 's3cret' }), /: 503 .*was exported/);
  await callPlain(a.address, 'sys/export?force=true', a.held.token, 'DELETE');
  await assertData(a);
  await follows(a.address, b.address);
});

test('a token outlives its stored expiry by the renewal that a failover of 0.5.0 has assumed', async (t) => {
  const sample = Sample.unpack(t, 'assumed-renewals-0.5.0');
  const { time, tokens, expire_time, settings } = sample.json('held');
  // Half an hour after the failover, and so ten minutes after the stored expiry.
  const offset = Math.round((time - Date.now()) / 1000) + 1800;
  const clock = join(sample.folder, 'clock');
  writeFileSync(clock, offset < 0 ? `${offset}` : `+${offset}`);
  await sample.startWitness();
  const b = await open(sample, 'b', withClockOf(clock));
  await until('b has its write lease', () => b.read('sys/mounts').catch(() => undefined));
  assert.equal((await b.read('auth/token/lookup-self', tokens.renewable)).expire_time, expire_time);
  await assert.rejects(b.read('auth/token/lookup-self', tokens.fixed), /: 403 /);
  const { auth } = await callPlain(b.address, 'auth/token/renew-self', tokens.renewable, 'PUT');
  assert.equal(auth.lease_duration, 3600);
  const { mode, delay, lossless_renewals } = settings;
  assert.partialDeepStrictEqual(await b.read(`${DR}/auto-failover`), { mode, delay, lossless_renewals });
});

/** An unsealed server of a sample that has a `held.json`. */
type Server = {
  readonly address: string;
  readonly held: AnyJson;
  read(path: string, token?: string): Promise<AnyJson>;
  write(path: string, body?: object): Promise<AnyJson>;
};

async function open(sample: Sample, name: string, launch?: Launch): Promise<Server> {
  return unseal(sample, await sample.start(name, launch));
}

async function unseal(sample: Sample, address: string): Promise<Server> {
  const held = sample.json('held');
  for (const key of held.keys) await callPlain(address, 'sys/unseal', '', 'PUT', { key });
  return {
    address,
    held,
    read: async (path, token = held.token) => (await callPlain(address, path, token)).data,
    write: (path, body = {}) => callPlain(address, path, held.token, 'PUT', body),
  };
}

async function assertData(server: Server): Promise<void> {
  const { held, read, write } = server;
  for (const [path, before] of Object.entries<AnyJson>(held.reads)) {
    // Whether a plugin runs is not stored: the revocation of its expired lease starts it at some moment.
    if (path.startsWith('sys/plugins/catalog/')) delete before.state;
    assert.partialDeepStrictEqual(await read(path), before, path);
  }
  for (const { auth } of [
    await write('auth/userpass/login/ann', { password: 's3cret' }),
    await write('auth/approle/login', { role_id: 'app', secret_id: 'kept' }),
  ])
    assert.deepEqual((await read('secret/data/constant', auth.client_token)).data.list, [1, 2.5, true, null]);
  await assertDecrypts(server, 'kept', held.ciphertext);
  const { data } = await write('pki/issue/web', { common_name: 'www.example.com' });
  assert.equal(data.issuing_ca.trim(), held.reads['pki/cert/ca'].certificate.trim());
  assert.equal((await read('sys/replication/merkle-check')).merkle_corruption_report.corrupted_root, false);
}

async function assertDecrypts({ write }: Server, key: string, ciphertext: string): Promise<void> {
  assert.equal(atob((await write(`transit/decrypt/${key}`, { ciphertext })).data.plaintext), key);
}

/** The plugin ends a credential with what its lease has stored, whether that lease is revoked here or has expired. */
async function assertPluginLeaseEnds({ held, read, write }: Server): Promise<void> {
  await write('sys/leases/revoke', { lease_id: held.lease });
  await until('the credential has ended', async () => !(await read('plugin/creds/app'))?.isLive);
}

/** Both clusters list what either has recorded, with a valid signature. */
async function assertReports(primary: Server, secondary: Server): Promise<void> {
  const { drill, reports, token } = primary.held;
  // The advice is that of the version that reads a report.
  const facts = reports.map(({ next, next_steps, text, ...stored }: AnyJson) => stored);
  assert.partialDeepStrictEqual((await primary.read(`${DR}/reports`)).reports, facts);
  const operator = await operatorToken(primary.address, token);
  for (const { address, read } of [primary, secondary]) {
    const all = await until('the reports are replicated', async () => {
      const listed = (await read(`${DR}/reports`, '')).all;
      return listed.length >= 3 && listed;
    });
    assert.deepEqual(
      all.map(({ command, cluster_name }: AnyJson) => `${command} on ${cluster_name}`),
      ['follow on a', 'failover on b', 'drill on b'],
    );
    assert.deepEqual(await read(`${DR}/drill/record/${drill.record.id}`, operator), drill);
    for (const { report_id } of all) {
      const signed = await read(`${DR}/drill/record/${report_id}`, operator);
      assert.equal(
        (await callPlain(address, `${DR}/drill/verify`, operator, 'PUT', signed)).data.valid,
        true,
      );
    }
  }
}

/** Every time that the release has backed up can be read, also after this version has continued its files. */
async function assertBackups({ address, held, read, write }: Server): Promise<void> {
  await write('secret/data/app', { data: { value: 'after the upgrade' } });
  const written = Date.now();
  await write(`${DR}/backup/run/main`);
  const time = await until('the backup has the change', async () => {
    const [{ last_backup }] = (await read(`${DR}/backup/status`)).backups;
    return Date.parse(last_backup) >= written && last_backup;
  });
  for (const backup of [...held.backups, { time, value: 'after the upgrade' }]) {
    const id = (await write(`${DR}/backup/load`, { time: backup.time })).data.snapshot_id;
    const loaded = `sys/storage/raft/snapshot-load/${id}`;
    await until('the backup is loaded', async () => (await read(loaded)).status !== 'loading');
    assert.equal((await read(`secret/data/app?read_snapshot_id=${id}`)).data.value, backup.value);
    await callPlain(address, loaded, held.token, 'DELETE');
  }
}

/** The lost revocations are applied without a command, and the set is not dropped while it has the only copy of a key. */
async function assertLostWritesReturn(primary: Server, former: Server): Promise<void> {
  const { held, read, write } = primary;
  const set = await until('the set is reviewed', async () =>
    (await read(`${DR}/put-back`)).sets.find(({ sole_keys }: AnyJson) => sole_keys !== null),
  );
  assert.partialDeepStrictEqual(set, { complete: true, sole_keys: ['transit/keys/lost'] });
  assert.deepEqual(set.unapplied_revocations, []);
  await assert.rejects(read('auth/token/lookup-self', held.revoked.token), /: 403 /);
  const login = { role_id: 'app', secret_id: held.revoked.secret_id };
  await assert.rejects(write('auth/approle/login', login), /: 400 /);

  const operator = await operatorToken(primary.address, held.token);
  await follows(primary.address, former.address);
  await assert.rejects(
    callPlain(former.address, `${DR}/secondary/stranded/${set.id}`, operator, 'DELETE'),
    /: 400 .*transit\/keys\/lost/,
  );
  const { results } = (await write(`${DR}/put-back/${set.id}`, { all: true })).data;
  assert.deepEqual(Object.fromEntries(results.map(({ path, result }: AnyJson) => [path, result])), {
    'auth/approle/role/app/secret-id': 'same',
    'secret/data/app': 'conflict',
    'secret/data/lost': 'put-back',
    'transit/keys/lost': 'put-back',
  });
  assert.equal((await read('secret/data/lost')).data.value, 'lost');
  await assertDecrypts(primary, 'lost', held.lostCiphertext);
  await follows(primary.address, former.address);
}

async function opens(t: TestContext, format: number): Promise<void> {
  const sample = Sample.unpack(t, `format-${format}`);
  const keys = sample.json('keys');
  const [A, B] = await Promise.all([sample.start('a'), sample.start('b')]);
  for (const address of [A, B])
    for (const key of keys.unseal_keys_b64.slice(1))
      await callPlain(address, 'sys/unseal', '', 'PUT', { key });
  const root: string = keys.root_token;
  const read = async (path: string, token = root) => (await callPlain(A, path, token)).data;

  const newest = await read('secret/data/app/db');
  assert.deepEqual([newest.data.password, newest.metadata.version], ['pässword-3', 3]);
  assert.equal((await read('secret/data/app/db?version=2')).data.password, 'pässword-2');
  assert.deepEqual((await read('secret/metadata/app/db')).custom_metadata, { owner: 'ops' });
  assert.equal((await callPlain(A, 'kv1/many', root, 'LIST')).data.keys.length, 200);
  assert.deepEqual((await read('kv1/many/77')).list, [1, 2.5, true, null, { a: 'ü' }]);
  assert.equal((await read('sys/mounts'))['moved/'].type, 'kv');
  assert.match((await read('sys/policies/acl/app')).policy, /secret\/data\/app/);
  assert.deepEqual((await read('identity/entity/name/ann2')).metadata, { team: 'x' });
  assert.equal((await read('auth/token/roles/deploy')).token_period, 86_400);
  const { auth } = await callPlain(A, 'auth/userpass/login/ann', '', 'PUT', { password: 's3cret' });
  assert.equal((await read('secret/data/app/db', auth.client_token)).data.password, 'pässword-3');
  assert.equal(
    (await callPlain(A, 'secret/data/after', root, 'PUT', { data: { upgrade: 1 } })).data.version,
    1,
  );
  if (format >= 2) {
    const engines = sample.json('engines');
    const write = (path: string, body: unknown) => callPlain(A, path, root, 'PUT', body);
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

  await follows(A, B);
  assert.deepEqual((await drStatus(A)).known_secondaries, ['b']);

  await callPlain(A, 'sys/rotate/root', root, 'PUT');
  await follows(A, B);
  await callPlain(A, 'sys/seal', root, 'PUT');
  for (const key of keys.unseal_keys_b64.slice(1)) await callPlain(A, 'sys/unseal', '', 'PUT', { key });
  assert.equal((await read('sys/key-status')).root_key_generation, format >= 4 ? 3 : 2);
  assert.equal((await read('secret/data/app/db')).data.password, 'pässword-3');
}
