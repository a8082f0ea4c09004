import assert from 'node:assert/strict';
import { createDecipheriv, createHmac, hkdfSync } from 'node:crypto';
import { type TestContext, test } from 'node:test';
import { text, utf8 } from '../../../base/bytes.ts';
import { testRequest } from '../../../model/logical/testing/request.ts';
import { converted } from '../../../testing/convert/converted.ts';
import { emptyCluster, exported, roundTrip } from '../../../testing/convert/exported.ts';
import { BACKEND_AWARE_UUID, TestSource } from '../../../testing/convert/source.ts';
import { precisionOf } from './kv-numbers-export.ts';
import { KV_SALT, metadataEntry, versionEntry, versionName } from './testing/kv.ts';

async function withMount(t: TestContext, type: 'kv' | 'kv-v2') {
  const cluster = await emptyCluster(t);
  await cluster.site.write('sys/mounts/kv', { type });
  return cluster;
}

test('a history returns whole, also from a mount that was upgraded lazily', async (t) => {
  const cluster = await withMount(t, 'kv');
  const { site } = cluster;
  for (const path of ['waiting', 'app']) await site.write(`kv/${path}`, { n: 1 });
  await site.write('sys/mounts/kv/tune', { options: { version: '2' } });
  await site.write('kv/config', { max_versions: 4, delete_version_after: '-1s' });
  for (const n of [2, 3, 4, 5]) await site.write('kv/data/app', { data: { n } });
  await site.write('kv/delete/app', { versions: [3] });
  await site.write('kv/destroy/app', { versions: [4] });
  await site.write('kv/metadata/app', {
    custom_metadata: { owner: 'shop' },
    cas_required: true,
    metadata_cas_required: true,
    delete_version_after: '1h',
  });
  const { back, losses } = await roundTrip(t, cluster, { product: 'openbao' });
  assert.deepEqual(losses, []);
  for (const path of ['config', 'metadata/app', 'metadata/waiting', 'data/waiting', 'data/app']) {
    const before = (await site.read(`kv/${path}`)).at('data');
    assert.partialDeepStrictEqual(
      (await back.site.read(`kv/${path}`)).at('data'),
      before ?? assert.fail(path),
    );
  }
  await back.site.write('kv/undelete/app', { versions: [1, 3, 4] });
  const data = async (version: number) => {
    const request = testRequest({
      operation: 'read',
      path: 'kv/data/app',
      token: back.site.keys.root,
      query: { version: [String(version)] },
    });
    return (await back.site.handle(request)).at('data.data.n');
  };
  assert.deepEqual(await Promise.all([1, 2, 3, 4].map(data)), [undefined, 2, 3, undefined]);
});

test('a migrated secret keeps the nanoseconds of its times, and the digits of its numbers', async (t) => {
  const source = new TestSource();
  const mount = source.mount('kv/', 'kv', { options: { version: '2' } });
  const { env } = await emptyCluster(t);
  const json = '{"n":12345678901234567890123}';
  mount.put(`${BACKEND_AWARE_UUID}/salt`, KV_SALT);
  mount.put(`${BACKEND_AWARE_UUID}/metadata/0`, metadataEntry('app', 1));
  mount.put(`${BACKEND_AWARE_UUID}/${versionName(env.crypto, 'app', 1)}`, versionEntry(json));
  const { back, target, notes } = await roundTrip(t, await converted(t, source, { env }));
  const answer = await back.site.read('kv/data/app');
  assert.equal(answer.at('data.metadata.created_time'), '2023-11-14T22:13:20.123456789Z');
  assert.ok([...target.scan('logical/')].some(({ value }) => Buffer.from(value()).includes(json)));
  assert.match(notes.join(), /kv\/data\/app: .* rounds to a double/);
});

test('each segment of a name decrypts under the key of its folder', async (t) => {
  const { site } = await withMount(t, 'kv-v2');
  const paths = ['a', 'a/b/c', 'a/b/d', 'a/c', 'b/b/grün'];
  for (const path of paths) await site.write(`kv/data/${path}`, { data: {} });
  const entries = [...(await exported(site)).target.scan('logical/')];
  const policy = JSON.parse(
    text((entries.find(({ key }) => key.endsWith('/policy/metadata')) ?? assert.fail()).value()),
  );
  const top = `${policy.storage_prefix}/metadata`;
  const decrypt = (folder: string, segment: string) => {
    const digits = '0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ';
    const number = [...segment].reduce((sum, digit) => sum * 62n + BigInt(digits.indexOf(digit)), 0n);
    const sealed = Buffer.from(String(Buffer.from(number.toString(16), 'hex')).replace(/^1:/, ''), 'base64');
    const key = Buffer.from(hkdfSync('sha256', Buffer.from(policy.keys[1].key, 'base64'), '', folder, 64));
    const nonce = sealed.subarray(0, 12);
    const cipher = createDecipheriv('aes-256-gcm', key.subarray(0, 32), nonce).setAuthTag(
      sealed.subarray(-16),
    );
    const name = Buffer.concat([cipher.update(sealed.subarray(12, -16)), cipher.final()]);
    assert.deepEqual(createHmac('sha256', key.subarray(32)).update(name).digest().subarray(0, 12), nonce);
    return `${folder}/${name}`;
  };
  const names = entries.flatMap(({ key }) => key.split(`${top}/`)[1] ?? []);
  assert.deepEqual(
    names.map((name) => name.split('/').reduce(decrypt, top)).sort(),
    paths.map((path) => `${top}/${path}`),
  );
});

test('what Vault cannot serve or enforce is left out', async (t) => {
  const { site } = await withMount(t, 'kv-v2');
  await site.write('sys/mounts/one', { type: 'kv' });
  await site.write('sys/mounts/guarded', { type: 'kv-v2' });
  await site.write('guarded/config', { metadata_cas_required: true });
  await site.write('kv/metadata/guarded', { metadata_cas_required: true, metadata_cas: 0 });
  await site.write(`kv/data/${'a/'.repeat(600)}z`, { data: {} });
  for (const path of ['a..b', 'a//b', 'fine']) await site.write(`one/${path}`, { n: 1 });
  const { losses, target } = await exported(site);
  for (const reason of [
    /^guarded\/: the mount is not exported: .*metadata_cas_required/m,
    /^kv\/metadata\/guarded: not exported: .*metadata_cas_required/m,
    /^kv\/metadata\/a\/.*too many segments/m,
    /^one\/a\.\.b: .*two dots/m,
    /^one\/a\/\/b: .*empty segment/m,
  ])
    assert.match(losses.join('\n'), reason);
  const kept = [...target.scan('logical/')].flatMap(
    ({ key }) => /\/(a\.*\/*b|fine|config|metadata\/.*)$/.exec(key)?.[1] ?? [],
  );
  assert.deepEqual(kept, ['fine']);
});

test('only a number that a double changes is found', () => {
  for (const [json, precision] of [
    ['[0,-0.0,1.50,100,1e30,0.000000123,9007199254740992]', 'exact'],
    ['{"1e999":"\\"12345678901234567890123"}', 'exact'],
    ['["\\\\",9007199254740993]', 'rounded'],
    ['[1e-999]', 'rounded'],
    ['[0.10000000000000000000001,-1E+999]', 'overflow'],
  ] as const)
    assert.equal(precisionOf(utf8(json)), precision, json);
});

test('only a quick dry run stops after the first secrets', async (t) => {
  const { site } = await withMount(t, 'kv');
  await Promise.all(Array.from({ length: 1000 }, (_, n) => site.write(`kv/app-${n}`, { n })));
  await site.write('kv/last..one', { n: 1 });
  assert.deepEqual((await exported(site, { isDryRun: true, isQuick: true })).losses, []);
  assert.match((await exported(site, { isDryRun: true })).losses.join(), /^kv\/last\.\.one: not exported/);
});
