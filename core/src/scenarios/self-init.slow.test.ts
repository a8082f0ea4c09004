/** What a self-initialization leaves in the storage, and who gets the first recovery keys. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ADMIN_POLICY, ON_CALL_POLICY } from '@holdfast/api/operator-policies';
import { testRequest } from '../model/logical/testing/request.ts';
import { selfInitialize } from '../node/self-init/run.ts';
import { checkedSources, checkStep } from '../node/self-init/steps.ts';
import { evaluate } from '../node/self-init/values.ts';
import { fileOf, snapshotOf } from '../replication/testing/snapshot.ts';
import { VolumeDisk } from '../storage/engine/testing/memory-volume.ts';
import { markFinished, markUnfinished } from '../storage/seal/self-init-marker.ts';
import { storingEdge } from '../testing/backup-edge.ts';
import { SealedSites } from '../testing/sealed-sites.ts';
import { DR, PERFORMANCE, type Site } from '../testing/sites.ts';
import { tokenWith } from '../testing/tokens.ts';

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

/** A site in the middle of its self-initialization. Its token stands for that of the stanzas. */
async function unfinished(sites: SealedSites) {
  const a = await sites.site('a', 'auto');
  const run = { processId: 'process', time: 0, software: 'test' };
  await a.vault.core.store.transact(async (tx) => markUnfinished(tx, run));
  return { a, finish: () => a.vault.core.store.transact(async (tx) => markFinished(tx)) };
}

test('only an unfinished storage uses a feature that earlier versions refuse', async () => {
  const sites = new SealedSites();
  const a = await sites.site('a', 'auto');
  await assert.rejects(selfInitWith(sites, a, 'no/such/path'), /has not finished/);
  const isUnfinished = () =>
    a.vault.core.barrier.ledger.features().includes('local-unfinished-initialization');
  assert.equal(isUnfinished(), true);
  await selfInitWith(sites, a, 'auth/token/create-orphan');
  assert.equal(isUnfinished(), false);
  assert.equal((await a.read('sys/import/journal/none')).at('data.setup'), 'self-initialized');
});

test('the first recovery keys need sudo in the root namespace, also after a failover, and a restore keeps them', async () => {
  const sites = new SealedSites();
  const [a, b] = [await sites.site('a', 'auto'), await sites.site('b', 'auto')];
  await selfInitWith(sites, a, 'auth/token/create-orphan');
  await a.write('sys/namespaces/team');
  const admin = await tokenWith(a, 'admin', ADMIN_POLICY);
  const tenant = await tokenWith(a, 'admin', ADMIN_POLICY, {}, 'team/');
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

test('snapshots are refused and backups wait until the self-initialization has finished', async () => {
  const sites = new SealedSites();
  const files = new Map<string, number>();
  sites.backupEdge = storingEdge(() => files);
  const { a, finish } = await unfinished(sites);
  await a.write(`${DR}/backup/config/main`, {
    storage_type: 'local',
    path_prefix: '/backups',
    verify_interval: 0,
  });
  await a.write(`${DR}/backup/run/main`, { full: true });
  await sites.env.clock.advance(3000);
  assert.deepEqual([...files], []);
  assert.equal(a.vault.core.backups.schedule('main').row().last_error, '');
  await assert.rejects(snapshotOf(a.vault.core), /self-initialization/);
  await finish();
  await sites.until('the first backup is stored', () => files.size > 0);
});

for (const kind of [DR, PERFORMANCE]) {
  test(`${kind}: a secondary syncs only after the self-initialization`, async () => {
    const sites = new SealedSites();
    const { a, finish } = await unfinished(sites);
    const b = await sites.site('b', 'auto');
    await a.write(`${kind}/primary/enable`);
    // Such a token needs no call to the API of the primary, which is closed meanwhile.
    const key = (await b.write(`${kind}/secondary/generate-public-key`)).text('data.secondary_public_key');
    const issued = await a.write(`${kind}/primary/secondary-token`, { id: 'b', secondary_public_key: key });
    const enable = () =>
      sites.settle(b.send('update', `${kind}/secondary/enable`, { token: issued.text('data.token') }));
    const state = async () => (await b.read(`${kind}/status`)).at('data.state');
    assert.equal((await enable()).status, 400);
    await finish();
    await enable();
    await sites.until('it streams', async () => (await state()) === 'stream-wals');
  });
}

test('what a stanza cannot do is refused before the initialization', () => {
  const check = (path: unknown) => () =>
    checkStep({ name: 'one', conditions: [], fields: { operation: 'update', path } }, new Set());
  for (const command of ['backup/restore', 'source/enable', 'follow'])
    assert.throws(check(`${DR}/${command}`), /only after the self-initialization/);
  assert.throws(check({ eval_source: 'cel', eval_type: 'string' }), /not "cel"/);
  for (const [template, refusal] of [
    ['{{ range $i, $v := .list }}{{ . }}{{ end }}', /\{\{range\}\} is not supported/],
    ['{{- with .a }}{{ .b }}{{ end }}', /\{\{with\}\} is not supported/],
    ['{{ if .a }}{{ else }}{{ .a | urlquery | print }}{{ end }}', /function "urlquery" not defined/],
    ['{{ index .a .b }}', /constant keys/],
    ['{{ print (index .a "b").c }}', /field of a parenthesized/],
  ] as const) {
    assert.throws(check({ eval_source: 'template', eval_type: 'string', template }), refusal);
  }
});

test('index selects list items, and names with a hyphen', () => {
  const sources = checkedSources([], new SealedSites().env, { variable: () => undefined, file: () => '' });
  sources.responses.set('set-up.list', { data: { keys: ['a', 'b'] } });
  const template = '{{ index (index .responses "set-up" "list") "data" "keys" 1 | uppercase }}';
  assert.equal(evaluate({ eval_source: 'template', eval_type: 'string', template }, sources), 'B');
});
