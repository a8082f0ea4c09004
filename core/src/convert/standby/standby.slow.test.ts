import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { CONVERSION_PATH } from '@holdfast/api/conversion-status';
import { HOOK_EVENT_TYPES, type HookEvent } from '@holdfast/api/hooks';
import { CONFIG, MemoryDirectory } from '../../backends/directory/testing/memory-directory.ts';
import { type Bytes, toHex } from '../../base/bytes.ts';
import type { Json } from '../../model/logical/request.ts';
import { CATALOG_PREFIX, putCatalogEntry } from '../../model/mounts/external-plugins.ts';
import { createRootToken } from '../../model/tokens/create.ts';
import { graceAt } from '../../model/tokens/grace.ts';
import { SOURCE_PREFIX } from '../../replication/dr/source/rows.ts';
import { LOCAL_MARK } from '../../storage/ledger/features.ts';
import { TestKeyService } from '../../storage/seal/testing/key-service.ts';
import { FIRST, SECOND, SourceCluster } from '../../testing/convert/source-cluster.ts';
import { accepted, TokenSource } from '../../testing/convert/token-source.ts';
import { subscribe } from '../../testing/events.ts';
import { SealedSites } from '../../testing/sealed-sites.ts';
import { type Answer, DR } from '../../testing/sites.ts';
import { TestVault } from '../source/testing/vault.ts';

const OPERATOR = 'hvs.the-operation-token';

/** A cluster with an auto seal and a secret of its own, and a source with `kv/app`. */
async function apart(t: TestContext, sourceSeal: 'shamir' | 'auto' = 'shamir') {
  const sites = new SealedSites();
  const { env } = sites;
  const service = new TestKeyService(env);
  const source = new SourceCluster(env, sourceSeal === 'auto' ? service.wrapper() : undefined);
  source.kv.put('app', { value: 'one' });
  const directories = new MemoryDirectory('app', 'free');
  sites.outside = { ...sites.outside, stream: source.stream, directories };
  sites.backupEdge = source.edge;
  const site = await sites.site('b', 'auto', service);
  t.after(() => sites.settle(site.vault.close()));
  await site.write('sys/mounts/former', { type: 'kv' });
  await site.write('former/app', { value: 'own' });
  const post = (path: string, body: Json, token?: string) =>
    sites.settle(site.send('update', `${DR}/${path}`, body, token));
  const operate = async (path: string, body: Json = {}) => {
    await site.vault.core.replication.storeOperationToken(OPERATOR);
    return post(path, body, OPERATOR);
  };
  const stored = (prefix: string) => site.vault.core.barrier.read((tx) => tx.scan(prefix, 2000));
  return {
    sites,
    site,
    source,
    directories,
    env,
    operate,
    stored,
    enable: (fields: Json = {}) =>
      post('source/enable', { addresses: [FIRST], token: 'reader', interval: '2s', ...fields }),
    reaches: (state: string) => sites.until(state, async () => (await site.status('source.state')) === state),
    /** Waits until a snapshot with all writes so far is applied. */
    async pulls() {
      const now = env.clock.now();
      await sites.until(
        'a pull',
        async () => Date.parse(String(await site.status('source.snapshot.requested'))) > now,
      );
    },
    async submit(shares: readonly Bytes[] = source.vault.shares.slice(0, 2)) {
      let answer: Answer | undefined;
      for (const share of shares) answer = await post('source/key', { key: toHex(share) }, '');
      return answer ?? assert.fail();
    },
    isQuorum: (shares: readonly Bytes[]) => site.vault.core.seal.isQuorum(shares.slice(1)),
    /** The source is lost, and the standby takes over. Gives `kv/app`. */
    async failOver() {
      source.nodes.clear();
      const answer = await operate('failover');
      assert.equal(answer.at('data.state'), 'done', answer.text('errors'));
      const { barrier } = site.vault.core;
      site.keys.root = await barrier.transact((tx) => createRootToken(tx, { env, cipher: barrier.cipher }));
      return (await site.read('kv/app')).at('data.value');
    },
  };
}

async function following(t: TestContext, fields: Json = {}) {
  const world = await apart(t);
  assert.equal((await world.enable(fields)).status, 200);
  await world.submit();
  await world.reaches('following');
  return world;
}

function refused(answer: Answer, text: RegExp, status = 400): void {
  assert.match(answer.text('errors'), text);
  assert.equal(answer.status, status);
}

test('an enable with bad settings, a refused credential or no source changes nothing', async (t) => {
  const { site, enable } = await apart(t);
  refused(await enable({ addresses: ['https://user:secret@one.test'] }), /must be 1 to 16 URLs/);
  refused(await enable({ interval: 0 }), /between 1s and 24h/);
  refused(await enable({ role_id: 'role' }), /either "token"/);
  refused(await enable({ token: 'wrong' }), /denies the credential/);
  refused(await enable({ addresses: [SECOND] }), /not responding/);
  assert.equal((await site.read('former/app')).at('data.value'), 'own');
});

test('a warm standby ends event subscriptions, and serves them again after its failover', async (t) => {
  const { site, env, enable, submit, reaches, failOver } = await apart(t);
  const listen = (headers = {}) =>
    subscribe(site.vault, env.clock, 'kv*', { token: site.keys.root, headers });
  const before = await listen();
  await enable();
  await submit();
  await reaches('following');
  assert.deepEqual(await before.news(), ['end resync']);
  await assert.rejects(listen(), /secondary/);
  await failOver();
  const after = await listen({ 'x-holdfast-catch-up': 'latest' });
  assert.deepEqual(await after.news(), ['kv-v1/write kv/app']);
  await site.send('delete', 'kv/app');
  assert.deepEqual(await after.news(), ['kv-v1/delete kv/app']);
});

test('the former data stays until a conversion has succeeded', async (t) => {
  const { sites, site, source, env, enable, reaches, submit, operate, stored } = await apart(t);
  source.data.identity.put('packer/group/buckets/1', 'damaged');
  assert.match((await enable()).text('warnings'), /NOT kept.*former\/.*cannot fence.*token_grace/);
  refused(await submit(new TestVault(env).shares.slice(1)), /invalid key/);
  assert.deepEqual(await site.status('source.keys_needed'), { shares: 3, threshold: 2, progress: 0 });
  assert.equal((await submit()).at('data.complete'), true);
  await sites.reopen(site);
  await reaches('blocked');
  assert.match((await site.read(`${DR}/source`)).rows('data.blockers', 'path').join(), /packer\/group/);
  refused(await operate('secondary/promote', { force: true }), /no usable data/, 503);
  await sites.settle(site.write(`${DR}/secondary/disable`));
  assert.equal((await site.read('former/app')).at('data.value'), 'own');
  assert.deepEqual([await stored('own/core/source/'), source.scratches], [[], 0]);
});

test('hooks learn of the first conversion and of the cut-over, and of no pull', async (t) => {
  const { sites, site, env, enable, submit, reaches, pulls, failOver } = await apart(t);
  const events: string[] = [];
  const run = async ({ type }: HookEvent) => ({ error: null, output: String(events.push(type)) });
  sites.hookEdgeOf = () => ({ hooks: [{ name: 'all', type: 'exec', events: HOOK_EVENT_TYPES, run }] });
  await sites.reopen(site);
  await enable();
  await submit();
  await reaches('following');
  await pulls();
  await failOver();
  await env.clock.advance(1000);
  assert.deepEqual(events, ['dr.follow', 'dr.promote']);
});

test('a standby reports as a DR secondary, and becomes an ordinary primary', async (t) => {
  const { sites, site, source, env, pulls, operate, stored, isQuorum, failOver } = await following(t);
  source.kv.put('app', { value: 'two' });
  await pulls();
  assert.equal(await isQuorum(source.vault.shares), true);
  assert.ok(site.vault.core.barrier.ledger.features().includes(LOCAL_MARK), 'a pull keeps the data marked');
  assert.equal((await site.read('sys/health')).status, 472);
  refused(await site.read('kv/app'), /path disabled/);
  const fields =
    'role connection_state lag_records primary_announced_index if_promoted.possible verdict.can_take_over';
  assert.deepEqual(await Promise.all(fields.split(' ').map((field) => site.status(field))), [
    'secondary',
    'ready',
    null,
    null,
    'force',
    true,
  ]);
  assert.deepEqual((await site.read(`${DR}/topology`)).rows('data.clusters', 'state', 'connected'), [
    'serving ',
    'standby true',
  ]);
  assert.equal((await operate('doctor')).at('data.verdict'), 'go');
  for (const path of ['failback', 'follow', 'secondary/update-primary', 'secondary/generate-public-key'])
    refused(await operate(path), /cannot fence .* fail back/);

  source.nodes.clear();
  const requested = Date.parse(String(await site.status('source.snapshot.requested')));
  await env.clock.advance(40_000);
  await sites.reopen(site);
  assert.equal(await site.status('lag_seconds'), (env.clock.now() - requested) / 1000);
  assert.equal((await sites.checks(site, 'lag'))[0]?.state, 'warn');
  assert.match((await site.read(`${DR}/events`)).rows('data.events', 'kind').join(), /primary-silent/);
  refused(await operate('switchover'), /run "failover"/);
  assert.equal(await failOver(), 'two');
  assert.equal(await site.status('last_promotion.source.written_after'), 'unknown');
  assert.equal((await site.vault.core.barrier.read((tx) => graceAt(tx, env.clock.now())))?.from, requested);
  assert.deepEqual(
    [await stored('own/core/source/'), await stored(SOURCE_PREFIX), source.scratches],
    [[], [], 0],
  );
  await sites.enable(site, await sites.site('c', 'auto'));
});

test('only force promotes beside a source that serves, even if it refuses the credential', async (t) => {
  const { source, reaches, operate } = await following(t);
  source.token.id = 'another';
  await reaches('denied');
  source.nodes.set(FIRST, 'sealed');
  await reaches('unreachable');
  source.nodes.set(FIRST, 'refusing');
  refused(await operate('secondary/promote'), /may still serve/);
  source.nodes.set(FIRST, 'standby');
  for (const path of ['secondary/promote', 'failover', 'secondary/disable'])
    refused(await operate(path), /source still serves/);
  assert.match(
    (await operate('secondary/promote', { force: true })).text('warnings'),
    /cannot fence the source/,
  );
  assert.equal(source.scratches, 0);
});

test('the credential follows a redirect to the active node, but not to plain HTTP or another cluster', async (t) => {
  const { source, pulls, reaches, operate } = await following(t);
  source.nodes.set(FIRST, 'standby').set(SECOND, 'active');
  await pulls();
  source.redirects = false;
  await pulls();
  source.authenticated.length = 0;
  source.redirects = true;
  source.nodes.set(SECOND, 'stranger');
  await reaches('other-cluster');
  refused(await operate('source', { addresses: [SECOND] }), /need the credential/);
  refused(await operate('source', { addresses: [SECOND], token: 'reader' }), /another cluster/);
  source.nodes.set(SECOND, 'sealed').set('http://three.test', 'active');
  await reaches('failed');
  assert.deepEqual(
    source.authenticated.filter((url) => !url.startsWith(FIRST)),
    [],
  );
});

test('it finds the active node behind a round-robin load balancer', async (t) => {
  const { source, pulls, operate } = await following(t);
  Object.assign(source, { isBalanced: true, redirects: false });
  await pulls();
  // A new session has yet to learn where the address leads.
  await operate('source', { interval: '3s' });
  await pulls();
});

for (const operation of ['switchover', 'failover']) {
  test(`only a failover replaces a static password that does not bind, and ends unknown check-outs (${operation})`, async (t) => {
    const { sites, site, source, directories, env, pulls, operate } = await following(t);
    const ldap = source.data.mount('ldap/', 'ldap');
    const rotation = { rotation_period: 1e15, last_vault_rotation: new Date(env.clock.now()) };
    ldap.put('config', { LDAP: CONFIG });
    ldap.put('library/pool', { service_account_names: ['free'] });
    ldap.put('static-role/app', { static_account: { ...rotation, username: 'app', password: 'refused' } });
    await pulls();
    if (operation === 'switchover') await operate(operation);
    await pulls();
    source.nodes.clear();
    await sites.until('the promotion', async () => (await operate(operation)).at('data.state') === 'done');
    await env.clock.advance(12_000);
    assert.equal(await site.status('mode'), 'primary');
    for (const username of ['app', 'free'])
      assert.equal(directories.letsIn({ username, password: `${username}-pw` }), operation === 'switchover');
  });
}

test('it follows a rotation and a restore of the source, across its own restart', async (t) => {
  const { sites, site, source, pulls, failOver } = await following(t);
  const [older, index] = [new Map(source.vault.raw), source.vault.index];
  source.vault.rotate();
  source.kv.put('app', { value: 'two' });
  source.kv.put('later', { value: 'two' });
  await pulls();
  source.vault.raw.clear();
  for (const [key, value] of older) source.vault.raw.set(key, value);
  source.vault.index = index;
  await sites.reopen(site);
  await pulls();
  assert.match((await site.read(`${DR}/events`)).rows('data.events', 'kind').join(), /source-rewound/);
  assert.equal(await failOver(), 'one');
  assert.equal((await site.read('kv/later')).status, 404);
});

test('after a rekey the old shares stay valid until the holders give the new ones', async (t) => {
  const { site, source, reaches, submit, isQuorum, failOver } = await following(t);
  const old = source.vault.shares;
  refused(await submit(), /needs no key shares/);
  source.vault.rekey();
  source.kv.put('app', { value: 'two' });
  await reaches('needs-keys');
  assert.match(
    String(await site.status('verdict.summary')),
    /take over: yes.*before the rekey are valid here/,
  );
  refused(await submit(old.slice(1)), /invalid key/);
  assert.deepEqual([await isQuorum(old), await isQuorum(source.vault.shares)], [true, false]);
  source.nodes.clear();
  await reaches('unreachable');
  assert.match((await site.read(`${DR}/verdict`)).rows('data.checks', 'reason').join(), /before the rekey/);
  await submit();
  assert.doesNotMatch(JSON.stringify((await site.read(`${DR}/events`)).json), /undefined/);
  await reaches('unreachable');
  assert.deepEqual([await isQuorum(old), await isQuorum(source.vault.shares)], [false, true]);
  assert.equal(await failOver(), 'two');
});

test('a cluster with a rotated root key becomes a warm standby, and rotates again after the cut-over', async (t) => {
  const { sites, site, source, enable, submit, reaches, isQuorum, failOver } = await apart(t);
  await sites.settle(site.write('sys/rotate/root'));
  await enable();
  await submit();
  await reaches('following');
  await sites.reopen(site);
  await reaches('following');
  assert.equal(await failOver(), 'one');
  await sites.settle(site.write('sys/rotate/root'));
  await sites.reopen(site);
  assert.equal((await site.read('kv/app')).at('data.value'), 'one');
  assert.ok(await isQuorum(source.vault.shares));
});

test("another cluster with the source's public IDs does not pass as a rekey", async (t) => {
  const { source, env, reaches, submit, failOver } = await following(t);
  const salt = source.vault.raw.get('sys/token/salt');
  source.vault = new TestVault(env);
  await reaches('other-cluster');
  source.vault.raw.set('sys/token/salt', salt);
  await reaches('needs-keys');
  refused(await submit(), /another cluster/);
  assert.equal(await failOver(), 'one');
});

test('an auto seal needs no holders, and a new recovery key follows', async (t) => {
  const { sites, site, source, enable, pulls, isQuorum } = await apart(t, 'auto');
  await enable();
  await pulls();
  const old = source.vault.shares;
  assert.equal(await isQuorum(old), true);
  source.vault.rekey();
  await pulls();
  await sites.reopen(site);
  await pulls();
  assert.deepEqual([await isQuorum(old), await isQuorum(source.vault.shares)], [false, true]);
});

test('a sealed namespace needs its own shares, once', async (t) => {
  const { sites, site, source, env, operate, reaches, submit, pulls, stored } = await following(t);
  const inner = new TestVault(env);
  const { prefix } = source.data.namespace('team/', 'abcdef');
  for (const key of source.data.takeChanged()) inner.put(key, (await source.data.get(key)) ?? assert.fail());
  const [, uuid = ''] = prefix.split('/');
  await source.vault.addSealedNamespace(uuid, { id: 'abcdef', uuid, path: 'team/' }, inner);
  const before = await stored('shared/');
  await reaches('needs-keys');
  assert.deepEqual((await operate('source')).rows('data.blockers', 'path'), ['team/']);
  await submit(inner.shares.slice(1));
  await pulls();
  await sites.reopen(site);
  await pulls();
  assert.ok((await stored('shared/')).length > before.length);
});

test('locked namespaces are announced without their paths, and the applied report outlasts the promotion', async (t) => {
  const { site, source, pulls, reaches, failOver } = await following(t, { exclude: ['nomad/'] });
  source.data.namespace('payroll/', 'abcdef', { manually_sealed: true });
  await pulls();
  source.data.identity.put('packer/group/buckets/1', 'damaged');
  await reaches('blocked');
  const status = JSON.stringify((await site.read(`${DR}/status`)).json);
  assert.match(status, /locked here: 1\./);
  await failOver();
  const reports = JSON.stringify((await site.read(`${DR}/reports`)).json);
  assert.match(reports, /locked here: 1\..*namespace unlock.*revoke the token or AppRole/);
  assert.doesNotMatch(status + reports, /payroll/);
  const outcome = await site.read(CONVERSION_PATH);
  assert.deepEqual(outcome.at('data.report.blockers'), []);
  assert.partialDeepStrictEqual(outcome.at('data.report'), {
    notes: [{ paths: ['payroll/'] }],
    exclusions: [{ path: 'nomad/' }],
  });
});

test("an earlier restore that failed does not hide the report of a standby's first snapshot", async (t) => {
  const { sites, site, source, enable, submit, reaches, failOver } = await apart(t);
  const conversions = site.vault.core.conversions ?? assert.fail();
  await sites.settle(conversions.start({ file: await source.vault.file(), exclude: [], isDryRun: false }));
  await sites.settle(conversions.cancel(''));
  await enable({ interval: '1h' });
  await submit();
  await reaches('following');
  await failOver();
  assert.match((await site.read(CONVERSION_PATH)).text('data.message'), /as a warm standby/);
  await sites.reopen(site);
  assert.match((await site.read(CONVERSION_PATH)).text('data.message'), /as a warm standby/);
});

test('an unsupported mount is kept closed and reported, and stops no update', async (t) => {
  const { sites, site, source, pulls, operate, stored, failOver } = await following(t);
  source.data.mount('consul/', 'consul').put('config/access', { token: 'secret' });
  const gone = source.data.mount('nomad/', 'nomad');
  gone.put('config/access', {});
  source.data.put('core/unknown', {});
  await pulls();
  assert.equal(await site.status('source.closed'), 3);
  gone.unmount();
  source.data.delete('core/unknown');
  source.kv.put('app', { value: 'two' });
  await pulls();
  assert.deepEqual([await stored(`shared/${gone.prefix}`), await stored('local/core/closed/')], [[], []]);
  await sites.reopen(site);
  await pulls();
  const status = JSON.stringify((await site.read(`${DR}/status`)).json);
  assert.match(
    (await site.read(`${DR}/readiness`)).text('data.summary'),
    /can take over: yes.*do not work here: 1\./,
  );
  assert.doesNotMatch(status, /consul/);
  assert.deepEqual((await operate('source')).rows('data.closed', 'path'), ['consul/']);
  assert.equal(await failOver(), 'two');
  assert.match(JSON.stringify((await site.read(`${DR}/reports`)).json), /read sys\/closed/);
  assert.deepEqual((await site.read('sys/closed')).rows('data.mounts', 'path'), ['consul/']);
});

test("a warm standby keeps its own registrations, and follows the source's catalog", async (t) => {
  const { sites, site, source, enable, submit, reaches, pulls, stored } = await apart(t);
  const entry = { name: 'own', version: '', command: 'file', args: [], env: [] };
  await site.vault.core.store.transact(async (tx) =>
    putCatalogEntry(tx, { ...entry, kind: 'auth', sha256: 'ab'.repeat(32) }),
  );
  const key = 'core/plugin-catalog/secret/theirs';
  source.data.put(key, { ...entry, name: 'theirs', type: 3, sha256: `${'A'.repeat(43)}=` });
  await enable();
  await submit();
  await reaches('following');
  assert.equal((await stored(CATALOG_PREFIX)).length, 2);
  await sites.reopen(site);
  source.data.delete(key);
  await pulls();
  assert.deepEqual(await stored(CATALOG_PREFIX), [`${CATALOG_PREFIX}auth/own/unversioned`]);
});

test('a restriction that would not be enforced stops no update, and every promotion without force', async (t) => {
  const { sites, site, source, pulls, operate } = await following(t);
  source.data.put('sys/quotas/rate-limit/all', 'damaged');
  await pulls();
  await pulls();
  const nodes = [...source.nodes];
  source.nodes.clear();
  await sites.reopen(site);
  assert.equal((await site.read(`${DR}/readiness`)).at('data.can_take_over'), false);
  for (const command of ['failover', 'secondary/promote', 'secondary/disable'])
    refused(await operate(command), /would serve without .*: 1\./);
  assert.match(JSON.stringify(await site.status('commands')), /serve without/);
  for (const node of nodes) source.nodes.set(...node);
  await pulls();
  source.nodes.clear();
  assert.match((await operate('secondary/promote', { force: true })).text('warnings'), /serve without/);
});

test('a switchover does not ask to stop the source until an unenforced restriction is excluded', async (t) => {
  const { source, pulls, operate, failOver } = await following(t);
  source.data.put('core/unknown', {});
  assert.match((await operate('switchover')).text('data.summary'), /keep the source running.*serve without/);
  await operate('source', { exclude: (await operate('source')).rows('data.closed', 'path') });
  await pulls();
  assert.equal(await failOver(), 'one');
});

test('a blocker stops the updates until it is excluded, and the status does not name it', async (t) => {
  const { site, source, env, reaches, operate, failOver } = await following(t);
  source.data.identity.put('packer/group/buckets/1', 'damaged');
  source.kv.put('app', { value: 'two' });
  await reaches('blocked');
  await env.clock.advance(6000);
  const status = await site.read(`${DR}/status`);
  assert.ok(Number(status.at('data.lag_seconds')) > 6);
  assert.equal(status.at('data.connection_state'), 'transient_failure');
  assert.doesNotMatch(JSON.stringify(status.json), /packer/);
  assert.match(JSON.stringify(status.json), /can take over: yes, but only with stale data/);
  assert.match((await site.read(`${DR}/failover`)).text('data.loss'), /newer snapshot/);
  await operate('source', { exclude: (await operate('source')).rows('data.blockers', 'path') });
  await reaches('following');
  assert.equal(await failOver(), 'two');
});

test('a token is renewed between snapshots, a fixed one is warned of, and AppRole logs in again', async (t) => {
  const { sites, site, source, env, operate, pulls } = await following(t);
  const check = async () =>
    (await sites.checks(site, 'link')).find(({ subject }) => subject === 'credential');
  source.token.ttl = 9;
  await operate('source', { interval: '1h' });
  await env.clock.advance(20_000);
  assert.equal((await check())?.state, 'go');
  source.token.renewable = false;
  await env.clock.advance(6000);
  assert.match(`${(await check())?.state} ${(await check())?.reason}`, /^warn .*cannot be renewed/);
  const changed = await operate('source', { role_id: 'role', secret_id: 'hidden', interval: '1s' });
  assert.doesNotMatch(JSON.stringify(changed.json), /hidden/);
  await pulls();
  source.token.id = 'forgotten';
  await pulls();
  assert.equal(source.token.id, 'forgotten+');
});

for (const [marker, value, secrets] of [
  ['pages/', 'one', 1],
  ['complete', 'two', 1101],
] as const) {
  test(`a promotion serves one whole snapshot after a crash at the journal's ${marker}`, async (t) => {
    const { sites, site, source, pulls, failOver, stored } = await following(t);
    let image: typeof site.volume | undefined;
    site.vault.core.barrier.ledger.onChange((keys) => {
      if (keys.some((key) => key.startsWith(SOURCE_PREFIX + marker))) image ??= site.volume.crashed();
    });
    source.kv.put('app', { value: 'two' });
    for (let n = 0; n < 1100; n++) source.kv.put(`more-${n}`, { n });
    await pulls();
    // As in the copy of a drill, no follower settles the journal.
    sites.backupEdge = undefined;
    await sites.settle(site.restart(image));
    await sites.untilServing(site);
    assert.notDeepEqual(await stored(`${SOURCE_PREFIX}pages/`), []);
    assert.equal(await failOver(), value);
    assert.equal((await site.send('list', 'kv/')).at('data.keys.length'), secrets);
    assert.deepEqual(await stored(SOURCE_PREFIX), []);
  });
}

const ACTIVITIES: Record<string, (source: SourceCluster) => void> = {
  no: () => undefined,
  yes: ({ kv, vault }) => kv.put('counter', { value: vault.index }),
  unknown: ({ vault }) => vault.put('core/lock', 'housekeeping'),
};

for (const [verdict, activity] of Object.entries(ACTIVITIES)) {
  test(`a switchover waits for the source to stop, and reports later writes: ${verdict}`, async (t) => {
    const { site, source, env, operate, stored } = await following(t, { interval: '1h' });
    source.kv.put('last', { value: 'two' });
    assert.equal((await operate('switchover')).at('data.state'), 'waiting');
    source.kv.put('late', { value: 'three' });
    source.beforeRequest = () => activity(source);
    await env.clock.advance(1125);
    source.nodes.set(FIRST, 'sealed');
    const force = verdict === 'yes';
    if (force) refused(await operate('switchover'), /only "force".*was written to/);
    assert.equal((await operate('switchover', { force })).at('data.source.written_after'), verdict);
    assert.equal(await site.status('mode'), 'primary');
    assert.match((await stored(`shared/${source.kv.prefix}`)).join(), /last.*late/);
  });
}

test('a switchover sees the source stop, although its sys/leader hangs while it seals', async (t) => {
  const { source, env, operate } = await following(t, { interval: '1h' });
  assert.equal((await operate('switchover')).at('data.state'), 'waiting');
  source.beforeRequest = (path) => {
    if (path === 'sys/leader') source.nodes.set(FIRST, 'sealed');
    return path === 'sys/leader' && new Promise(() => undefined);
  };
  await env.clock.advance(20_000);
  assert.equal((await operate('switchover')).at('data.source.written_after'), 'no');
});

test('a forced switchover takes its last snapshot, and does not wait', async (t) => {
  const { source, operate, stored } = await following(t, { interval: '1h' });
  source.kv.put('last', { value: 'two' });
  assert.match(
    (await operate('switchover', { force: true })).text('data.missing.summary'),
    /Nothing was written.*still serves/,
  );
  assert.match((await stored(`shared/${source.kv.prefix}`)).join(), /last/);
});

const VOTERS = ['one.test:8201', 'two.test:8201', 'three.test:8201'];

test('a voter that is not among the addresses stops a promotion, and is followed', async (t) => {
  const { source, operate, pulls } = await following(t);
  source.voters = VOTERS;
  source.nodes.set(SECOND, 'standby');
  await pulls();
  await operate('switchover');
  source.nodes.set(FIRST, 'sealed').set(SECOND, 'active');
  refused(await operate('secondary/promote'), /two.test:8200 is unsealed/);
  await pulls();
  source.nodes.set(SECOND, 'sealed');
  assert.match(
    (await operate('switchover')).text('data.source.summary'),
    /Nothing was written.*one.test.*two.test/,
  );
});

test('with most voters out of sight, a switchover waits out an election, and does not know of later writes', async (t) => {
  const { source, operate } = await following(t);
  source.voters = VOTERS;
  await operate('switchover');
  source.nodes.clear();
  assert.match((await operate('switchover')).text('data.summary'), /may be electing/);
  assert.match((await operate('switchover')).text('data.source.summary'), /unknown: most of its nodes/);
});

test('a switchover does not ask to stop a source whose writes it cannot apply', async (t) => {
  const { source, operate } = await following(t);
  assert.match((await operate('switchover')).text('data.summary'), /Seal or stop/);
  source.data.identity.put('packer/group/buckets/1', 'damaged');
  assert.match(
    (await operate('switchover')).text('data.summary'),
    /keep the source running.*cannot be converted/,
  );
});

test('a source that misses a health check stops a disable, which gives the grace like a promotion', async (t) => {
  const { site, source, env, operate } = await following(t);
  source.nodes.clear();
  void env.timers.sleep(1000).then(() => source.nodes.set(FIRST, 'active'));
  refused(await operate('secondary/disable'), /source still serves/);
  source.nodes.clear();
  assert.match(
    (await operate('secondary/disable')).text('warnings'),
    /Keep every node of the source stopped/,
  );
  assert.ok(await site.vault.core.barrier.read((tx) => graceAt(tx, env.clock.now())));
});

test('wrong shares and resets are limited by address', async (t) => {
  const { site, env, enable, reaches } = await apart(t);
  await enable();
  await reaches('needs-keys');
  const { submitKey } = site.vault.core.replication.source;
  for (const share of [() => undefined, () => env.entropy.bytes(33)]) {
    for (let n = 0; n < 100; n++) await submitKey(share(), '192.0.2.1').catch(() => undefined);
    await assert.rejects(submitKey(share(), '192.0.2.1'), { status: 429 });
  }
  assert.equal((await submitKey(undefined, '192.0.2.2')).progress, 0);
});

test('a snapshot whose conversion failed is still applied when the source is lost', async (t) => {
  const { sites, site, source, reaches, failOver } = await following(t);
  const { scratch } = source.edge;
  source.edge.scratch = () => Promise.reject(new Error('the disk is full'));
  source.kv.put('app', { value: 'two' });
  await sites.reopen(site);
  await reaches('failed');
  source.edge.scratch = scratch;
  assert.equal(await failOver(), 'two');
});

test('a node of an older version stops the enable, and the swap', async (t) => {
  const { site, enable, submit, reaches } = await apart(t);
  const others = (...nodes: object[]) => Object.assign(site.vault.core.ha, { otherNodes: () => nodes });
  others({ hostname: 'old' });
  refused(await enable(), /"old".*upgrade it first/);
  others();
  await enable();
  others({ hostname: 'old' });
  await submit();
  await reaches('failed');
  assert.match((await site.read(`${DR}/source`)).text('data.last_error'), /upgrade it first/);
  others();
  await reaches('following');
});

test('tokens and cubbyhole entries that cannot be converted are reported, and stop no revocation', async (t) => {
  const { sites, site, source, enable, submit, reaches, pulls, failOver } = await apart(t);
  const s = new TokenSource();
  const token = (fields: Json) => s.token({ policies: ['root'], ttl: 0, ...fields }, null);
  const tokens = {
    kept: token({ cubbyhole_id: 'folder' }),
    revoked: token({}),
    waiting: token({ id: 'hvs.waiting', internal_meta: { control_group: '{}' } }),
    child: token({ parent: 'hvs.waiting' }),
    deep: token({ id: 'hvs.loop', parent: 'hvs.loop' }),
  };
  for (const { key, value } of s.scan('sys/')) source.data.put(key, value());
  source.data.cubbyhole.put(`folder/${'x'.repeat(9000)}`, { a: 'b' });
  await enable();
  await submit();
  await reaches('following');
  source.data.delete(`sys/token/id/${s.salted(tokens.revoked)}`);
  await pulls();
  assert.match(
    (await sites.checks(site, 'link')).find(({ state }) => state === 'warn')?.reason ?? '',
    /left out: 3\./,
  );
  await site.vault.core.replication.storeOperationToken(OPERATOR);
  const details = await site.send('read', `${DR}/source`, {}, OPERATOR);
  assert.equal(details.rows('data.notes', 'text').filter((text) => text.startsWith('left out')).length, 3);
  await failOver();
  assert.deepEqual(await accepted(site, tokens), ['kept']);
});
