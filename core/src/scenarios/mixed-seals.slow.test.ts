import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sealsOf, TestKeyService } from '../storage/seal/testing/key-service.ts';
import { type SealedSite, SealedSites } from '../testing/sealed-sites.ts';
import { DR, type Site } from '../testing/sites.ts';

const CEREMONY = `${DR}/secondary/generate-operation-token`;

async function activation(primary: Site, id: string): Promise<{ token: string }> {
  return { token: (await primary.write(`${DR}/primary/secondary-token`, { id })).text('wrap_info.token') };
}

async function isQuorum(secondary: Site, key: string): Promise<boolean> {
  const token = 'hvs.a-token-that-may-start-a-ceremony';
  await secondary.vault.core.replication.storeOperationToken(token);
  await secondary.send('delete', `${CEREMONY}/attempt`, {}, token);
  const nonce = (await secondary.write(`${CEREMONY}/attempt`, {}, token)).text('nonce');
  return (
    (await secondary.send('update', `${CEREMONY}/update`, { key, nonce }, token)).at('complete') === true
  );
}

async function rekey(site: SealedSite): Promise<string> {
  const nonce = (await site.write('sys/rekey/init', { secret_shares: 1, secret_threshold: 1 })).text('nonce');
  return (await site.write('sys/rekey/update', { key: site.keys.unseal, nonce })).text('keys.0');
}

for (const [ofA, ofB] of [
  ['shamir', 'shamir'],
  ['shamir', 'auto'],
  ['auto', 'auto'],
  ['auto', 'shamir'],
  ['strict', 'auto'],
] as const) {
  test(`primary ${ofA}, secondary ${ofB}: each opens by its own seal after every role change`, async () => {
    const sites = new SealedSites();
    const a = await sites.primary('a', ofA);
    const b = await sites.site('b', ofB, new TestKeyService(sites.env, 'awskms'));
    const earlierKey = b.keys.unseal;
    const reopenBoth = async () => {
      for (const site of [a, b]) await sites.reopen(site);
    };
    await sites.enable(a, b);
    await reopenBoth();
    assert.equal(await isQuorum(b, earlierKey), false);
    assert.equal(await isQuorum(b, a.keys.unseal), true);

    await sites.inSync(a, b);
    await sites.settle(a.write(`${DR}/primary/demote`));
    await sites.settle(b.operate('promote'));
    await reopenBoth();
    await sites.rejoin(b, a);
    await reopenBoth();

    await sites.inSync(b, a);
    await sites.settle(a.operate('disable', { force: true }));
    await reopenBoth();
    for (const site of [a, b]) assert.equal((await site.read('kv/app')).at('data.value'), 'kept');
  });
}

test('a rekey on a Shamir primary replaces the recovery keys of its secondary, which still unseals itself', async () => {
  const { sites, a, b } = await SealedSites.mixedPair('shamir', 'auto');
  const key = await sites.settle(rekey(a));
  await sites.inSync(a, b);
  await sites.reopen(b);
  assert.deepEqual([await isQuorum(b, a.keys.unseal), await isQuorum(b, key)], [false, true]);
});

test('a secondary that is forced into another replication set wraps that root key', async () => {
  const { sites, b } = await SealedSites.mixedPair('auto', 'auto');
  const other = await sites.primary('c', 'shamir');
  await sites.settle(b.operate('update-primary', { ...(await activation(other, 'b')), force: true }));
  await sites.inSync(other, b);
  await sites.reopen(b);
});

test('secondary/enable changes nothing while the key service is away, and its token stays valid', async () => {
  const sites = new SealedSites();
  const [a, b] = [await sites.primary('a', 'shamir'), await sites.site('b', 'auto')];
  const body = await activation(a, 'b');
  const head = b.vault.core.barrier.ledger.head();
  b.service.state = 'unreachable';
  const refused = await sites.settle(b.send('update', `${DR}/secondary/enable`, body));
  assert.equal(refused.status, 503);
  assert.match(refused.text('errors'), /its data is unchanged.*connection refused/);
  assert.deepEqual([await b.status('mode'), b.vault.core.barrier.ledger.head()], ['disabled', head]);

  b.service.state = 'working';
  const accepted = await sites.settle(b.write(`${DR}/secondary/enable`, body));
  assert.match(accepted.text('warnings'), /become its recovery keys/);
  await sites.inSync(a, b);
});

test('the swap waits for a key service that fails during the initial sync', async () => {
  const sites = new SealedSites();
  const [a, b] = [await sites.primary('a', 'shamir'), await sites.site('b', 'auto')];
  const { ledger } = b.vault.core.barrier;
  const unwatch = ledger.onChange(() => {
    b.service.state = 'denied';
  });
  await sites.settle(b.write(`${DR}/secondary/enable`, await activation(a, 'b')));
  unwatch();
  await sites.until('the status names the seal', async () =>
    /token has expired/.test(String(await b.status('last_error'))),
  );
  assert.equal(b.vault.core.replication.drMode(), 'bootstrapping');

  b.service.state = 'working';
  await sites.reopen(b);
  await sites.inSync(a, b);
  await sites.reopen(b);
});

test('a strict primary is refused by a cluster with a Shamir seal, which keeps its data', async () => {
  const sites = new SealedSites();
  const [a, b] = [await sites.primary('a', 'strict'), await sites.site('b', 'shamir')];
  const refused = await sites.settle(b.send('update', `${DR}/secondary/enable`, await activation(a, 'b')));
  assert.equal(refused.status, 400);
  assert.match(refused.text('errors'), /strict.*migrate this cluster to an auto seal/);
  await sites.reopen(b);
  assert.equal(await b.status('mode'), 'disabled');
});

test('a strict cluster is warned that the key shares of its new primary are not strict', async () => {
  const sites = new SealedSites();
  const [a, b] = [await sites.primary('a', 'auto'), await sites.site('b', 'strict')];
  const accepted = await sites.settle(b.write(`${DR}/secondary/enable`, await activation(a, 'b')));
  assert.match(accepted.text('warnings'), /not strict/);
});

test('a cluster that migrated to Shamir does not rejoin a primary that is still strict', async () => {
  const { sites, a, b } = await SealedSites.mixedPair('strict', 'auto');
  await sites.part(a, b);
  await sites.migrateToShamir(a);
  await sites.settle(b.operate('promote', { force: true }));
  await assert.rejects(sites.rejoin(b, a), /strict.*migrate this cluster to an auto seal/);
  await sites.reopen(a);
});

test('a reloaded seal stanza is not enough to rejoin a strict primary: the migration must be complete', async () => {
  const { sites, a, b } = await SealedSites.mixedPair('strict', 'auto');
  await sites.part(a, b);
  await sites.migrateToShamir(a);
  await sites.settle(b.operate('promote', { force: true }));
  a.seal.settings = sealsOf(a.service.wrapper());
  await a.vault.core.seal.checkNow();
  await assert.rejects(sites.rejoin(b, a), /strict.*migrate this cluster to an auto seal/);
  await sites.settle(a.restart());
  await sites.unseal(a, { migrate: true });
  await sites.rejoin(b, a);
  await sites.reopen(a);
});

test('secondary/enable is refused while two of three seals fail, because a start would refuse the result', async () => {
  const sites = new SealedSites();
  const a = await sites.primary('a', 'auto');
  const b = await sites.site('b', 'auto');
  const others = ['awskms', 'pkcs11'].map((type) => new TestKeyService(sites.env, type));
  for (const other of others) {
    b.seal.settings = sealsOf(...b.seal.settings.wrappers, other.wrapper());
    await b.vault.core.seal.checkNow();
  }
  for (const other of others) other.state = 'unreachable';
  const enabling = b.write(`${DR}/secondary/enable`, await activation(a, 'early'));
  await assert.rejects(sites.settle(enabling), /awskms.*pkcs11/);
  for (const other of others.slice(1)) other.state = 'working';
  await sites.enable(a, b);
  await sites.reopen(b);
});

for (const [state, reason] of [
  ['unreachable', /cannot reach its key service/],
  ['denied', /credentials have expired/],
  ['key-unusable', /disabled or deleted/],
] as const) {
  test(`both sides report a seal that is ${state} before a restart needs it, and a takeover stays possible`, async () => {
    const { sites, a, b } = await SealedSites.mixedPair('auto', 'auto');
    const states = async (site: Site) =>
      (await sites.checks(site, 'seal')).map((check) => `${check.subject}:${check.state}`);
    assert.deepEqual(
      [await states(a), await states(b)],
      [
        [':go', 'b:go'],
        [':go', 'primary:go'],
      ],
    );

    b.service.state = state;
    await b.vault.core.seal.checkNow();
    await sites.inSync(a, b);
    assert.deepEqual(
      [await states(a), await states(b)],
      [
        [':go', 'b:warn'],
        [':warn', 'primary:go'],
      ],
    );
    assert.match((await sites.checks(a, 'seal'))[1]?.reason ?? '', reason);
    assert.equal((await b.vault.core.replication.readiness()).can_take_over, true);

    await sites.part(a, b);
    assert.match((await sites.checks(a, 'seal'))[1]?.reason ?? '', /^At the last contact/);
  });
}

test('a secondary that runs on recovery keys says so until another key service has wrapped its root key', async () => {
  const { sites, a, b } = await SealedSites.mixedPair('shamir', 'auto');
  b.service.state = 'key-unusable';
  await sites.settle(b.restart());
  assert.match((await sites.checks(b, 'seal'))[0]?.remedy ?? '', /unseals itself once its key service works/);
  await sites.unseal(b, { recover: true });
  await sites.inSync(a, b);
  assert.match((await sites.checks(a, 'seal'))[1]?.reason ?? '', /unsealed with recovery keys/);

  b.seal.settings = sealsOf(new TestKeyService(sites.env, 'gcpckms').wrapper());
  await sites.settle(b.restart());
  await sites.unseal(b, { recover: true });
  await sites.until('the seal passes', async () => (await sites.checks(a, 'seal'))[1]?.state === 'go');
  await sites.reopen(b);
});

test('an auto-unseal is no quorum, and the time of the last quorum survives restarts', async () => {
  const { sites, a, b } = await SealedSites.mixedPair('auto', 'auto');
  const keys = async () => (await sites.checks(b, 'keys'))[0];
  assert.match((await keys())?.reason ?? '', /No quorum is known.*auto-unseal does not test them/);

  assert.equal(await isQuorum(b, a.keys.unseal), true);
  await sites.env.clock.advance(6000);
  for (const site of [a, b]) await sites.reopen(site);
  assert.equal((await keys())?.state, 'go');
  assert.match((await keys())?.reason ?? '', /A new token needs 1 of 1 recovery key/);
});
