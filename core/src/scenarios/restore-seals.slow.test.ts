import assert from 'node:assert/strict';
import { test } from 'node:test';
import { text } from '../base/bytes.ts';
import { testRequest } from '../model/logical/testing/request.ts';
import { fileOf, type Snapshot, snapshotOf } from '../replication/testing/snapshot.ts';
import { TestKeyService } from '../storage/seal/testing/key-service.ts';
import { restoreOn } from '../testing/restore.ts';
import { type SealedSite, SealedSites, type SealKind } from '../testing/sealed-sites.ts';
import { DR } from '../testing/sites.ts';

/** The snapshot of a cluster that is lost afterwards. */
async function lostCluster(kind: SealKind) {
  const sites = new SealedSites();
  const a = await sites.primary('a', kind);
  const snapshot = await snapshotOf(a.vault.core);
  await sites.settle(a.vault.close());
  return { sites, a, snapshot };
}

const restore = (sites: SealedSites, site: SealedSite, snapshot: Snapshot, force: boolean) =>
  sites.settle(restoreOn(site, snapshot, { force }));

async function hasData(site: SealedSite): Promise<boolean> {
  return (await site.read('kv/app')).at('data.value') === 'kept';
}

for (const kind of ['auto', 'strict'] as const) {
  test(`${kind}: a cluster restores its own snapshot without the key service, and restarts by itself`, async () => {
    const sites = new SealedSites();
    const a = await sites.primary('a', kind);
    const snapshot = await snapshotOf(a.vault.core);
    await a.write('kv/app', { value: 'later' });
    a.service.rotate();
    await a.vault.core.seal.checkNow();
    a.service.trim();
    a.service.state = 'unreachable';
    await restore(sites, a, snapshot, false);
    a.service.state = 'working';
    await sites.reopen(a);
    assert.ok(await hasData(a));
  });

  test(`${kind}: a new server with the same key service opens the snapshot without keys`, async () => {
    const { sites, a, snapshot } = await lostCluster(kind);
    const fresh = await sites.site('new', 'auto', a.service);
    await assert.rejects(restore(sites, fresh, snapshot, false), /-force/);
    await restore(sites, fresh, snapshot, true);
    fresh.keys = a.keys;
    assert.ok(await hasData(fresh));
    await sites.reopen(fresh);
  });
}

for (const [from, to, type, options] of [
  ['auto', 'auto', 'transit', { recover: true }],
  ['auto', 'auto', 'awskms', { recover: true }],
  ['auto', 'shamir', '', {}],
  ['shamir', 'auto', 'awskms', { migrate: true }],
] as const) {
  test(`key holders open a snapshot of ${from} on a new server with ${type || to}, which then restarts by its own seal`, async () => {
    const { sites, a, snapshot } = await lostCluster(from);
    const fresh = await sites.site('new', to, new TestKeyService(sites.env, type));
    await restore(sites, fresh, snapshot, true);
    fresh.keys = a.keys;
    assert.equal(fresh.vault.core.nodeState(), 'sealed');
    if (to === 'auto')
      assert.ok((await fresh.send('update', 'sys/unseal', { key: a.keys.unseal })).status >= 400);
    await sites.unseal(fresh, options);
    await sites.env.clock.advance(100);
    await sites.reopen(fresh);
    assert.ok(await hasData(fresh));
  });
}

test('a restore during an outage of the key service opens when the service is back', async () => {
  const { sites, a, snapshot } = await lostCluster('auto');
  const fresh = await sites.site('new', 'auto', a.service);
  a.service.state = 'unreachable';
  await restore(sites, fresh, snapshot, true);
  assert.match((await fresh.read('sys/seal-status')).text('seal_reason'), /connection refused/);
  a.service.state = 'working';
  await sites.untilServing(fresh);
});

for (const to of ['shamir', 'auto'] as const) {
  test(`a strict snapshot is refused by a server (${to}) without its key service, which keeps its data`, async () => {
    const { sites, snapshot } = await lostCluster('strict');
    const other = await sites.primary('other', to);
    await assert.rejects(restore(sites, other, snapshot, true), /only its key service can open it/);
    await sites.reopen(other);
    assert.ok(await hasData(other));
  });
}

test('a snapshot whose checksums were changed is refused once the key service has unwrapped its key', async () => {
  const { sites, a, snapshot } = await lostCluster('auto');
  const fresh = await sites.site('new', 'auto', a.service);
  const changed = { ...snapshot, sealedSums: snapshot.sealedSums.map((byte) => byte ^ 1) };
  await assert.rejects(restore(sites, fresh, changed, true), /the snapshot was changed/);
});

test('a strict snapshot keeps the present key shares on a cluster that has migrated to Shamir', async () => {
  const sites = new SealedSites();
  const a = await sites.primary('a', 'strict');
  const snapshot = await snapshotOf(a.vault.core);
  await sites.migrateToShamir(a);
  await a.write('kv/app', { value: 'later' });
  await restore(sites, a, snapshot, false);
  await sites.reopen(a);
  assert.ok(await hasData(a));
});

async function rekey(sites: SealedSites, site: SealedSite): Promise<void> {
  const path = site.seal.settings.wrappers.length === 0 ? 'sys/rekey' : 'sys/rekey-recovery-key';
  const nonce = (
    await sites.settle(site.write(`${path}/init`, { secret_shares: 1, secret_threshold: 1 }))
  ).text('nonce');
  const made = await sites.settle(site.write(`${path}/update`, { key: site.keys.unseal, nonce }));
  site.keys.unseal = made.text('keys.0');
}

for (const [ofPrimary, ofSecondary, path, query] of [
  ['shamir', 'auto', 'snapshot-force', {}],
  ['auto', 'shamir', 'snapshot-force', {}],
  ['strict', 'auto', 'snapshot-force', {}],
  ['auto', 'shamir', 'snapshot', { keep_keys: ['true'] }],
] as const) {
  test(`${ofPrimary}: ${path} from before a rekey keeps the root key, the secondary and the stranded writes`, async () => {
    const { sites, a, b } = await SealedSites.mixedPair(ofPrimary, ofSecondary);
    const [upload, earlier] = [fileOf(await snapshotOf(a.vault.core)), a.keys.unseal];
    await sites.part(a, b);
    await rekey(sites, a);
    await a.write('kv/app', { value: 'later' });
    const rootKey = a.vault.core.barrier.rootKeyInfo();
    assert.equal(rootKey.generation, 2);

    a.service.state = 'unreachable';
    const request = testRequest({
      operation: 'update',
      path: `sys/storage/raft/${path}`,
      token: a.keys.root,
      upload,
      query,
    });
    const answer = await sites.settle(a.vault.handle(request));
    assert.equal(answer.status, 200, text(answer.body));
    assert.match(text(answer.body), /precedes a root key rotation/);
    a.service.state = 'working';
    if (path === 'snapshot-force') a.keys.unseal = earlier;
    sites.network.heal(a.address, b.address);
    await sites.inSync(a, b);
    for (const site of [a, b]) {
      await sites.reopen(site);
      assert.deepEqual(site.vault.core.barrier.rootKeyInfo(), rootKey);
    }
    assert.ok(await hasData(a));
    const [stranded] = await a.vault.core.replication.strandedSets();
    assert.match(JSON.stringify((await a.read(`${DR}/stranded/${stranded?.id}`)).json), /kv\/app/);

    await sites.settle(a.write('sys/rotate/root'));
    await rekey(sites, a);
    await sites.inSync(a, b);
    await sites.reopen(b);
  });
}

test('a snapshot from before sys/rotate/root restores without force, and later writes stay closed to the old key', async () => {
  const sites = new SealedSites();
  const a = await sites.primary('a', 'shamir');
  const [snapshot, oldKey] = [await snapshotOf(a.vault.core), a.vault.core.barrier.rootKey()];
  await sites.settle(a.write('sys/rotate/root'));
  const { term } = a.vault.core.barrier.keyStatus();
  await restore(sites, a, snapshot, false);
  await sites.reopen(a);
  assert.equal(await a.vault.core.barrier.verifyRootKey(oldKey), false);
  assert.ok(a.vault.core.barrier.keyStatus().term > term);
  assert.ok(await hasData(a));
});

test('a strict snapshot that spans a root key rotation opens on a new server', async () => {
  const sites = new SealedSites();
  const a = await sites.primary('a', 'strict');
  const snapshot = await sites.settle(snapshotOf(a.vault.core, () => a.write('sys/rotate/root')));
  await sites.settle(a.vault.close());
  const fresh = await sites.site('new', 'auto', a.service);
  await restore(sites, fresh, snapshot, true);
  fresh.keys = a.keys;
  assert.equal(fresh.vault.core.barrier.rootKeyInfo().generation, 2);
  assert.ok(await hasData(fresh));
});

test('a forced restore from before a rekey answers 204 while no secondary lacks its shares, and logs the risk', async () => {
  const { sites, a } = await SealedSites.mixedPair('shamir', 'shamir');
  await sites.settle(a.write(`${DR}/primary/revoke-secondary`, { id: 'b' }));
  const upload = fileOf(await snapshotOf(a.vault.core));
  await rekey(sites, a);
  const path = 'sys/storage/raft/snapshot-force';
  const request = testRequest({ operation: 'update', path, token: a.keys.root, upload });
  assert.equal((await sites.settle(a.vault.handle(request))).status, 204);
  assert.ok(sites.env.log.lines.some(({ message }) => /rekey now/.test(message)));
});
