/** `deploy up -rebuild` on two real servers. tests/hosts has the same under systemd, with three nodes and a witness. */
import assert from 'node:assert/strict';
import { existsSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { LAYOUT } from '../../../server/src/deploy/layout.ts';
import { successOf } from '../../../tools/cluster/api.ts';
import { eventually } from '../../../tools/cluster/eventually.ts';
import type { ClusterNode } from '../../../tools/cluster/node.ts';
import { smallPair } from './small-pair.ts';

const DR = 'sys/replication/dr';

/** A pair that is up, with a secret in its backup. */
async function livedIn(t: TestContext, seal: 'shamir' | 'static') {
  const pair = await smallPair(t, seal);
  const { a, b, read, restart } = pair;
  assert.equal(await pair.up(), 0);
  const password = read(LAYOUT.administrator('admin'));
  const token = (await a.call('POST', 'auth/userpass/login/admin', { password })).json.auth.client_token;
  const must = async (node: ClusterNode, method: string, path: string, body?: object) =>
    successOf(
      path,
      await eventually(
        () => node.call(method, path, body, { token }),
        ({ status }) => status < 400,
      ),
    );
  const store = async (node: ClusterNode, value: string) => {
    await must(node, 'POST', 'kv/item', { value });
    await must(node, 'POST', `${DR}/backup/run/main`, {});
    await eventually(
      () => must(node, 'GET', `${DR}/backup/status`),
      ({ data }) => !data.backups[0].running,
    );
  };
  await must(a, 'POST', 'sys/mounts/kv', { type: 'kv' });
  await store(a, 'first');
  return {
    ...pair,
    must,
    store,
    token,
    value: async (node: ClusterNode) => (await must(node, 'GET', 'kv/item')).data.value,
    destroy: () => Promise.all([a, b].map((node) => restart(node, 'wiped'))),
    async switchOver() {
      const options = { token: read(LAYOUT.onCallToken) };
      successOf('switchover', await b.call('POST', `${DR}/switchover`, {}, options));
      await eventually(
        () => a.call('GET', 'sys/health'),
        ({ json }) => json.replication_dr_mode === 'secondary',
      );
    },
  };
}

test('both sites return as of a time, from the seal keys alone, after a backup by the second site', async (t) => {
  const { a, b, folder, up, store, value, destroy, must, switchOver, state, output, readOnly } =
    await livedIn(t, 'static');
  await switchOver();
  await store(b, 'second');
  await sleep(1000);
  const time = new Date().toISOString();
  await sleep(1000);
  await store(b, 'third');
  for (const name of ['key-shares', 'administrators', 'on-call-token', 'up.json'])
    rmSync(join(folder, 'secrets', name), { recursive: true });
  await destroy();

  assert.equal(await up({ rebuilds: true, time, isDryRun: true, send: readOnly }), 0);
  assert.match(output(), new RegExp(`Restore the backup as of ${time} in a`));
  await assert.rejects(up({ rebuilds: true, time: '2001-01-01T00:00:00Z' }), /Failed: Restore/);
  assert.equal(
    (await a.call('GET', 'sys/health')).status,
    503,
    'a load balancer sends no client to the empty cluster',
  );
  const { rootToken = '' } = state().sites[0].keys ?? {};
  assert.equal(await up({ rebuilds: true, time }), 0);

  assert.equal(await value(a), 'second');
  assert.deepEqual((await must(a, 'GET', `${DR}/status`)).data.known_secondaries, ['b']);
  assert.equal((await a.call('GET', 'auth/token/lookup-self', undefined, { token: rootToken })).status, 403);
  assert.ok(
    !existsSync(join(folder, LAYOUT.keyShare(1))),
    'the keys of the empty clusters are not handed out',
  );
  assert.equal(await up({ send: readOnly }), 0);
});

test('without the keys of the backup, the seal of the server gives nobody a token', async (t) => {
  const { a, folder, up, destroy, write, value } = await livedIn(t, 'static');
  await destroy();
  await assert.rejects(up(), /add -rebuild/);
  await assert.rejects(up({ rebuilds: true, time: '2001-01-01T00:00:00Z' }), /or -time=latest/);
  await assert.rejects(up({ rebuilds: true }), /as of 2001/);
  write(LAYOUT.sealKey('a'), 'c'.repeat(64));
  const shares = join(folder, 'secrets/key-shares');
  renameSync(shares, `${shares}.away`);
  await assert.rejects(up({ rebuilds: true, time: '' }), /needs 2 key shares/);
  assert.equal((await a.call('GET', 'sys/health')).json.awaiting_data, true);
  renameSync(`${shares}.away`, shares);
  await assert.rejects(up(), /unfinished rebuild/);
  assert.equal(await up({ rebuilds: true }), 0);
  assert.equal(await value(a), 'first');
});

for (const seal of ['static', 'shamir'] as const) {
  test(`a rebuild with a ${seal} seal that dies before or after each of its writes continues`, async (t) => {
    const { a, destroy, interrupted, value, up, readOnly } = await livedIn(t, seal);
    await destroy();
    const met = new Set<string>();
    const dies: Parameters<typeof interrupted>[0] = ({ address, path, body }, moment) =>
      body !== undefined && met.size < met.add(`${address} ${path} ${moment}`).size;
    while (await interrupted(dies, { rebuilds: true }));
    assert.ok(met.size > 20, [...met].join('\n'));
    assert.equal(await value(a), 'first');
    assert.equal(await up({ send: readOnly }), 0);
  });

  test(`a rebuild with a ${seal} seal names the directory whose key shares a rekey has replaced`, async (t) => {
    const { a, b, up, destroy, restart, interrupted, output, read, write, must, store, value } =
      await livedIn(t, seal);
    const rekey = seal === 'shamir' ? 'sys/rekey' : 'sys/rekey-recovery-key';
    const { nonce } = await must(a, 'POST', `${rekey}/init`, { secret_shares: 3, secret_threshold: 2 });
    await must(a, 'POST', `${rekey}/update`, { nonce, key: read(LAYOUT.keyShare(1)) });
    const { keys } = await must(a, 'POST', `${rekey}/update`, { nonce, key: read(LAYOUT.keyShare(2)) });
    await store(a, 'second');
    const hint = /were read from \S+secrets\/key-shares\. If a rekey has replaced them/;
    if (seal === 'shamir') {
      await restart(b, 'wiped');
      assert.ok(await interrupted(({ path }) => path.endsWith('drill/start'), { rebuilds: true }));
      await restart(b);
      assert.ok(await interrupted(() => hint.test(output()), { rebuilds: true }));
    } else {
      await destroy();
      write(LAYOUT.sealKey('a'), 'c'.repeat(64));
      await assert.rejects(up({ rebuilds: true }), hint);
    }
    for (const [at, share] of keys.entries()) write(LAYOUT.keyShare(at + 1), share);
    assert.equal(await up({ rebuilds: true }), 0);
    assert.equal(await value(a), 'second');
  });

  test(`a lost site with a ${seal} seal follows the other one, which is never wiped or promoted`, async (t) => {
    const { a, b, up, restart, read, value, write, readOnly, must } = await livedIn(t, seal);
    await restart(a, 'wiped');
    await assert.rejects(up({ rebuilds: true, send: readOnly }), /Promote it first/);
    successOf(
      'failover',
      await b.call('POST', `${DR}/failover`, { force: true }, { token: read(LAYOUT.onCallToken) }),
    );
    await value(b);
    await assert.rejects(up({ rebuilds: true, time: new Date().toISOString() }), /-time needs both sites/);
    const password = read(LAYOUT.administrator('admin'));
    write(LAYOUT.administrator('admin'), 'changed');
    await assert.rejects(up({ rebuilds: true }), /needs an administrator of b.*Not accepted.*admin\.$/);
    write(LAYOUT.administrator('admin'), password);
    assert.equal(await up({ rebuilds: true }), 0);
    assert.equal((await must(b, 'GET', `${DR}/status`)).data.protection.protected, true);
    assert.equal(await up({ send: readOnly }), 0);
    assert.equal(await up({ rebuilds: true }), 0);
  });
}

test('a continued rebuild keeps its time and the retention of the backup, and begins an emptied site again', async (t) => {
  const { a, b, description, up, store, value, destroy, must, interrupted, restart } = await livedIn(
    t,
    'static',
  );
  await must(a, 'POST', `${DR}/backup/config/main`, { retain: 30 });
  await must(a, 'POST', 'sys/mounts/kv/tune', { durability: 'remote:1' });
  await store(a, 'second');
  await sleep(1000);
  const time = new Date().toISOString();
  await sleep(1000);
  await store(a, 'third');
  await destroy();
  const backup = { ...description.backup, fields: { ...description.backup.fields, retain: 2 } };
  const options = { rebuilds: true, description: { ...description, backup } };
  assert.ok(await interrupted(({ path }) => path.endsWith('autopilot/state'), { ...options, time }));
  assert.ok(await interrupted(({ path }) => path.endsWith('drill/start'), options));
  await restart(b, 'wiped');
  await assert.rejects(up({ ...options, time: new Date().toISOString() }), /is restored already/);
  assert.equal(await up(options), 0);
  assert.equal(await value(a), 'second');
  assert.equal((await must(a, 'GET', `${DR}/backup/config/main`)).data.retain, 30);
});

test('no backup is restored while a former host answers', async (t) => {
  const { a, b, description, up, restart, write, readOnly, send } = await livedIn(t, 'static');
  const sites = description.sites.map(({ name, hosts }) => ({
    name,
    hosts,
    formerHosts: ['former.test'],
    seals: [],
    sealKey: '',
  }));
  write(LAYOUT.lock, JSON.stringify({ version: 1, ca: '', dataDirectory: '', sites, files: {} }));
  const health = (await b.call('GET', 'sys/health')).json;
  await Promise.all([a, b].map((node) => restart(node, 'wiped')));
  const withFormer: typeof send = async (request) =>
    request.address.includes('former.test') ? health : readOnly(request);
  await assert.rejects(
    up({ rebuilds: true, send: withFormer }),
    /a node with data answers at https:\/\/former.test/,
  );
});
