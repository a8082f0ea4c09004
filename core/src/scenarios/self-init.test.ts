/** What a self-initialization leaves in the storage, and who gets the first recovery keys. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ADMIN_POLICY, ON_CALL_POLICY } from '@holdfast/api/operator-policies';
import { testRequest } from '../model/logical/testing/request.ts';
import { selfInitialize } from '../node/self-init/run.ts';
import { checkedSources } from '../node/self-init/steps.ts';
import { fileOf, snapshotOf } from '../replication/testing/snapshot.ts';
import { VolumeDisk } from '../storage/engine/testing/memory-volume.ts';
import { SealedSites } from '../testing/sealed-sites.ts';
import { DR, type Site } from '../testing/sites.ts';

const INIT = 'sys/rotate/recovery/init';
const NUMBERS = { secret_shares: 3, secret_threshold: 2 };

/** Empties `site`, and initializes it with one request. */
async function selfInitWith(sites: SealedSites, site: Site, path: string): Promise<void> {
  await sites.settle(site.restart(new VolumeDisk()));
  const steps = [{ name: 'one', conditions: [], fields: { operation: 'update', path } }];
  const sources = checkedSources(steps, sites.env, { variable: () => undefined, file: () => '' });
  await sites.settle(selfInitialize(site.vault, 'process', steps, sources));
  site.keys.root = (sources.responses.get('one') as { auth: { client_token: string } }).auth.client_token;
}

async function tokenWith(site: Site, name: string, policy: string, namespace = ''): Promise<string> {
  await site.write(`${namespace}sys/policies/acl/${name}`, { policy });
  return (await site.write(`${namespace}auth/token/create`, { policies: [name] })).text('auth.client_token');
}

test('only an unfinished storage uses a feature that earlier versions refuse', async () => {
  const sites = new SealedSites();
  const a = await sites.site('a', 'auto');
  await assert.rejects(selfInitWith(sites, a, 'no/such/path'), /has not finished/);
  assert.deepEqual(a.vault.core.barrier.ledger.features(), ['local-unfinished-initialization']);
  await selfInitWith(sites, a, 'auth/token/create-orphan');
  assert.deepEqual(a.vault.core.barrier.ledger.features(), []);
});

test('the first recovery keys need sudo in the root namespace, also after a failover, and a restore keeps them', async () => {
  const sites = new SealedSites();
  const [a, b] = [await sites.site('a', 'auto'), await sites.site('b', 'auto')];
  await selfInitWith(sites, a, 'auth/token/create-orphan');
  await a.write('sys/namespaces/team');
  const admin = await tokenWith(a, 'admin', ADMIN_POLICY);
  const tenant = await tokenWith(a, 'admin', ADMIN_POLICY, 'team/');
  const onCall = await tokenWith(a, 'on-call', ON_CALL_POLICY);
  const noSudo = await tokenWith(a, 'no-sudo', 'path "*" { capabilities = ["update"] }');
  const send = (site: Site, token: string, path = INIT) =>
    sites.settle(site.send('update', path, NUMBERS, token));
  const refusesOthers = async (site: Site) => {
    for (const token of ['', tenant, onCall, noSudo]) assert.equal((await send(site, token)).status, 403);
    assert.equal((await send(site, tenant, `team/${INIT}`)).status, 404);
    assert.match(
      (await send(site, onCall, 'sys/rekey-recovery-key/init')).text('errors'),
      /no recovery keys yet/,
    );
  };
  await refusesOthers(a);
  await a.write(`${DR}/primary/enable`);
  await sites.enable(a, b);
  assert.match(JSON.stringify(await sites.checks(b, 'keys')), /no recovery keys yet/);
  assert.equal((await send(b, admin)).status, 400);
  await sites.settle(a.write(`${DR}/primary/demote`));
  await sites.settle(b.operate('promote'));
  await sites.rejoin(b, a);
  await refusesOthers(b);

  const early = await snapshotOf(b.vault.core);
  const keys = (await send(b, admin)).at('data.keys') as string[];
  assert.equal(keys.length, 3);
  const path = 'sys/storage/raft/snapshot-force';
  const restore = testRequest({ operation: 'update', path, token: admin, upload: fileOf(early) });
  assert.ok((await sites.settle(b.vault.handle(restore))).status < 300);
  await sites.inSync(b, a);
  for (const site of [a, b]) assert.equal(await site.vault.core.ceremonies.recoveryRekey.isFirst(), false);

  // A rekey with a quorum needs no sudo.
  const nonce = (await send(b, noSudo)).text('data.nonce');
  const submit = (key = '') => sites.settle(b.write('sys/rotate/recovery/update', { nonce, key }, noSudo));
  await submit(keys[0]);
  assert.equal((await submit(keys[1])).at('data.complete'), true);
});
