/** Data that came from a genuine Vault or OpenBao, and was then changed on Holdfast, returns with its changes. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Site, startSite } from '../../../tools/cluster/builder.ts';
import { eventually } from '../../../tools/cluster/eventually.ts';
import { restoreInto, saveSnapshot, startSource } from './source.ts';
import { exportInto, TARGETS } from './target.ts';

const MOUNTS = {
  'auth/approle': { type: 'approle' },
  'auth/userpass': { type: 'userpass' },
  'mounts/transit': { type: 'transit' },
  'mounts/pki': { type: 'pki' },
  'mounts/plain': { type: 'kv' },
  'mounts/versioned': { type: 'kv', options: { version: '2' } },
};
const ROLE = 'auth/approle/role/web';

const write = async (site: Site, path: string, body = {}) => (await site.must('POST', path, body))?.data;
const secretId = async (site: Site) => (await write(site, `${ROLE}/secret-id`)).secret_id;
const encrypt = async (site: Site, text: string) =>
  (await write(site, 'transit/encrypt/k', { plaintext: btoa(text) })).ciphertext;

async function fill(site: Site) {
  for (const [path, body] of Object.entries(MOUNTS)) await write(site, `sys/${path}`, body);
  await eventually(
    () => site.call('GET', 'versioned/config'),
    ({ status }) => status === 200,
  );
  for (const path of ['kept', 'deleted']) await write(site, `plain/${path}`, { n: 1 });
  for (const n of [1, 2]) await write(site, 'versioned/data/app', { data: { n } });
  await write(site, 'transit/keys/k');
  await write(site, ROLE, { role_id: 'web', secret_id_num_uses: 3 });
  await write(site, 'auth/userpass/users/ann', { password: 'the first one' });
  await write(site, 'pki/root/generate/internal', { common_name: 'root', key_type: 'ec', ttl: '100h' });
  await write(site, 'pki/roles/web', { allow_any_name: true, key_type: 'ec', ttl: '1h' });
  return {
    ciphertext: await encrypt(site, 'before'),
    secretIds: [await secretId(site), await secretId(site)],
    login: (await site.must('POST', 'auth/userpass/login/ann', { password: 'the first one' })).auth,
    token: await site.createToken({ policies: ['default'] }),
    serial: (await write(site, 'pki/issue/web', { common_name: 'web.test' })).serial_number,
  };
}

async function change(site: Site, before: Awaited<ReturnType<typeof fill>>) {
  await write(site, 'versioned/data/app', { data: { n: 3 } });
  await write(site, 'versioned/delete/app', { versions: [2] });
  await write(site, 'versioned/destroy/app', { versions: [1] });
  await write(site, 'sys/mounts/plain/tune', { options: { version: '2' } });
  await write(site, 'plain/data/kept', { data: { n: 2 } });
  await site.must('DELETE', 'plain/metadata/deleted');
  await write(site, 'transit/keys/k/rotate');
  await write(site, `${ROLE}/secret-id/destroy`, { secret_id: before.secretIds[0] });
  await write(site, 'auth/approle/login', { role_id: 'web', secret_id: before.secretIds[1] });
  await write(site, 'auth/userpass/users/ann/password', { password: 'the second one' });
  await write(site, 'auth/token/revoke', { token: before.token });
  await site.must('POST', 'cubbyhole/note', { n: 4 }, { token: before.login.client_token });
  await write(site, 'pki/revoke', { serial_number: before.serial });
  const after = { ciphertext: await encrypt(site, 'after'), secretId: await secretId(site) };
  await write(site, 'sys/remount', { from: 'transit', to: 'moved' });
  return after;
}

for (const name of TARGETS) {
  test(`changes on Holdfast return to ${name}`, async (t) => {
    const [source, holdfast, target] = await Promise.all([
      startSource(t, name),
      startSite(t, 'holdfast'),
      startSource(t, name),
    ]);
    const before = await fill(source);
    await restoreInto(holdfast, source, await saveSnapshot(source));
    const after = await change(holdfast, before);
    const token = before.login.client_token;
    assert.deepEqual((await exportInto(target, holdfast, [token])).losses, []);

    const versions = ['versioned/data/app', 'plain/data/kept'].flatMap((path) =>
      [1, 2, 3].map((version) => `${path}?version=${version}`),
    );
    const numbers = [];
    for (const path of [...versions, 'plain/data/deleted'])
      numbers.push((await target.call('GET', path)).json.data?.data?.n);
    assert.deepEqual(numbers, [undefined, undefined, 3, 1, 2, undefined, undefined]);
    for (const [text, { ciphertext }] of Object.entries({ before, after }))
      assert.equal((await write(target, 'moved/decrypt/k', { ciphertext })).plaintext, btoa(text));
    const uses = [];
    for (const secret_id of [...before.secretIds, after.secretId])
      uses.push((await write(target, `${ROLE}/secret-id/lookup`, { secret_id }))?.secret_id_num_uses);
    assert.deepEqual(uses, [undefined, 2, 3]);
    const login = await target.must('POST', 'auth/userpass/login/ann', { password: 'the second one' });
    assert.equal(login.auth.entity_id, before.login.entity_id);
    assert.equal((await target.read('cubbyhole/note', token)).n, 4);
    assert.equal((await target.call('POST', 'auth/token/lookup', { token: before.token })).status, 403);
    assert.notEqual((await target.read(`pki/cert/${before.serial}`)).revocation_time, 0);
  });
}
