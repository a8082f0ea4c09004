import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Json } from '../../../model/logical/request.ts';
import { waitingRestrictions } from '../../../testing/put-back.ts';
import { DR, type Site, Sites } from '../../../testing/sites.ts';

type Act = (site: Site) => Promise<unknown>;

const put = (site: Site, name: string, v: unknown) => site.write(`kv/data/${name}`, { data: { v } });
const got = async (site: Site, name: string) => (await site.read(`kv/data/${name}`)).at('data.data.v');

/** A crash failover from a to b, after which a has rejoined. */
async function failover(story: { readonly before?: Act; readonly lost: Act; readonly since?: Act }) {
  const { sites, a, b, clock } = await Sites.pair();
  await story.before?.(a);
  await sites.part(a, b);
  await story.lost(a);
  // Background work on `a`, such as the deletion of a disabled mount's data, is lost too.
  await clock.advance(1000);
  await sites.settle(b.operate('promote'));
  await story.since?.(b);
  await sites.rejoin(b, a);
  const set = `${DR}/put-back/${(await b.read(`${DR}/put-back`)).text('data.sets.0.id')}`;
  const list = async (...fields: string[]) => (await b.read(set)).rows('data.writes', ...fields);
  const putBack = async (body: Json) => (await b.write(set, body)).rows('data.results', 'result');
  const listedCas = async () => Object.fromEntries((await list('path', 'cas')).map((row) => row.split(' ')));
  return { sites, a, b, clock, set, list, putBack, listedCas };
}

test('chosen writes come back with their versions, once, and a mistake in the choice changes nothing', async () => {
  const { sites, a, b, set, list, putBack } = await failover({
    async before(a) {
      await a.write('sys/mounts/old', { type: 'kv' });
      for (const name of ['app', 'deleted', 'removed']) await put(a, name, 1);
    },
    async lost(a) {
      await put(a, 'app', 2);
      await a.write('sys/rotate');
      await put(a, 'app', 3);
      await put(a, 'a,b/ü', 1);
      await a.write('old/plain', { v: 1 });
      await a.send('delete', 'kv/data/deleted');
      await a.send('delete', 'kv/metadata/removed');
      await a.write('sys/policies/acl/app', { policy: 'path "kv/*" { capabilities = ["read"] }' });
      await a.write('auth/token/create', { ttl: '1h' });
      await put(a, 'passing', 1);
      await a.send('delete', 'kv/metadata/passing');
    },
  });
  assert.deepEqual(await list('path', 'action', 'state'), [
    'kv/data/app write ready',
    'kv/data/a,b/ü write ready',
    'old/plain write ready',
    'kv/data/deleted delete ready',
    'kv/data/removed destroy ready',
    'sys/policies/acl/app write ready',
  ]);
  for (const body of [{}, { all: true, paths: ['old/plain'] }, { paths: ['kv/data/app', 'kv/app'] }]) {
    assert.equal((await b.send('update', set, body)).status, 400);
  }
  assert.equal(await got(b, 'app'), 1);
  assert.deepEqual(await putBack({ paths: ['kv/data/app', 'kv/data/a,b/ü'] }), ['put-back', 'put-back']);
  assert.deepEqual([await got(b, 'app'), await got(b, 'deleted')], [3, 1]);
  assert.equal((await b.read('kv/metadata/app')).at('data.current_version'), 3);
  assert.deepEqual(await putBack({ all: true }), ['same', 'same', ...Array(4).fill('put-back')]);
  assert.deepEqual([await got(b, 'deleted'), (await b.read('kv/metadata/removed')).status], [undefined, 404]);
  assert.equal((await b.read('sys/policies/acl/app')).status, 200);

  await sites.part(b, a);
  assert.deepEqual((await b.read(`${DR}/put-back`)).rows('data.unreachable', 'reason'), [
    'it is not connected',
  ]);
  assert.equal((await b.read(set)).status, 404);
});

test('a conflict is overwritten only with the cas of its present state, and as a new version', async () => {
  const { b, list, putBack, listedCas } = await failover({
    before: (a) => put(a, 'db', 'old'),
    lost: (a) => put(a, 'db', 'lost'),
    since: (b) => put(b, 'db', 'newer'),
  });
  assert.deepEqual(await putBack({ all: true }), ['conflict']);
  const stale = await listedCas();
  await put(b, 'db', 'newest');
  assert.deepEqual(await putBack({ all: true, cas: stale }), ['conflict']);
  assert.equal(await got(b, 'db'), 'newest');
  const cas = await listedCas();
  const twice = await Promise.all([putBack({ all: true, cas }), putBack({ all: true, cas })]);
  assert.deepEqual(twice.flat().sort(), ['put-back', 'same']);
  assert.deepEqual([await got(b, 'db'), await list('state')], ['lost', ['same']]);
  assert.equal((await b.read('kv/metadata/db')).at('data.current_version'), 4);
});

test('a set of many pages, with a WAL entry in several pieces, comes over whole', async () => {
  const large = 'x'.repeat(700_000);
  const { sites, b, putBack } = await failover({
    lost: (a) => Promise.all(Array.from({ length: 150 }, (_, n) => put(a, `n${n}`, n === 127 ? large : n))),
  });
  assert.deepEqual(await sites.settle(putBack({ all: true })), Array(150).fill('put-back'));
  assert.deepEqual([await got(b, 'n149'), await got(b, 'n127')], [149, large]);
});

test('an account that was created in the loss window gets its lease back, and ends with it', async () => {
  const { sites, clock, list, putBack } = await failover({ lost: (a) => a.read('accounts/creds/app') });
  assert.deepEqual(await list('kind', 'state'), ['lease ready']);
  await putBack({ all: true });
  assert.equal(sites.accounts.accounts.size, 1);
  await clock.advance(65_000);
  assert.equal(sites.accounts.accounts.size, 0);
});

const role = (site: Site, name: string, role_id: string) => site.write(`auth/apps/role/${name}`, { role_id });

test('an AppRole role comes back with its role id, unless another role has taken that', async () => {
  const { b, list, putBack } = await failover({
    before: (a) => a.write('sys/auth/apps', { type: 'approle' }),
    lost: (a) => role(a, 'shop', 'one').then(() => role(a, 'late', 'two')),
    since: (b) => role(b, 'other', 'two'),
  });
  assert.deepEqual(await list('path'), ['auth/apps/role/shop', 'auth/apps/role/late']);
  assert.deepEqual(await putBack({ all: true }), ['put-back', 'failed']);
  assert.deepEqual(await list('state'), ['same', 'ready']);
  const secret_id = (await b.write('auth/apps/role/shop/secret-id', {})).text('data.secret_id');
  const login = await b.write('auth/apps/login', { role_id: 'one', secret_id });
  assert.equal(login.at('auth.metadata.role_name'), 'shop');
});

test('an AppRole role that this cluster deleted waits until its secret ids are gone', async () => {
  const { b, putBack, listedCas } = await failover({
    async before(a) {
      await a.write('sys/auth/apps', { type: 'approle' });
      for (const name of ['shop', 'old']) await role(a, name, name);
    },
    lost: (a) => role(a, 'shop', 'new').then(() => a.send('delete', 'auth/apps/role/old')),
  });
  await b.send('delete', 'auth/apps/role/shop');
  assert.deepEqual(await putBack({ all: true, cas: await listedCas() }), ['failed', 'same']);
  await role(b, 'heir', 'old');
  assert.equal((await b.read('auth/apps/role/heir/role-id')).at('data.role_id'), 'old');
});

test('a write that was put back and then deleted comes again only with its cas', async () => {
  const { b, list, putBack, listedCas } = await failover({ lost: (a) => put(a, 'new', 1) });
  await putBack({ all: true });
  await b.send('delete', 'kv/metadata/new');
  await b.write('sys/remount', { from: 'kv', to: 'moved' });
  assert.deepEqual(
    [await list('state'), await putBack({ all: true }), (await b.read('moved/data/new')).status],
    [['done'], ['done'], 404],
  );
  assert.deepEqual(await putBack({ all: true, cas: await listedCas(), to: 'moved' }), ['put-back']);
});

test('new mounts, entities and groups come back whole, and the response says why tokens do not', async () => {
  const login = { role_id: 'one', secret_id: 'two' };
  const { b, set, list, putBack } = await failover({
    async lost(a) {
      await a.write('identity/group', { name: 'shops', policies: ['sell'] });
      await a.write('sys/mounts/team', { type: 'kv-v2' });
      await a.write('team/config', { max_versions: 3 });
      await a.write('team/data/app', { data: { v: 1 } });
      await a.write('sys/mounts/empty', { type: 'transit' });
      await a.write('sys/auth/apps', { type: 'approle' });
      await role(a, 'shop', 'one');
      await a.write('auth/apps/role/shop/custom-secret-id', { secret_id: 'two' });
      const entity = (await a.write('auth/apps/login', login)).at('auth.entity_id');
      await a.write('identity/group/name/shops', { member_entity_ids: [entity] });
    },
  });
  assert.deepEqual(await list('kind'), [
    'mount',
    'mount',
    'mount',
    'group',
    'config',
    'secret',
    'role',
    'secret-id',
    'entity',
  ]);
  assert.match(
    (await b.write(set, { paths: ['team/data/app'] })).text('data.results.0.reason'),
    /sys.mounts.team first/,
  );
  // Settings and secret ids come with their mount.
  assert.deepEqual((await putBack({ all: true })).toSorted(), [...Array(7).fill('put-back'), 'same', 'same']);
  assert.deepEqual(await list('state'), Array(9).fill('same'));
  assert.equal((await b.read('team/config')).at('data.max_versions'), 3);
  assert.equal((await b.read('team/data/app')).at('data.data.v'), 1);
  assert.deepEqual((await b.write('auth/apps/login', login)).at('auth.identity_policies'), ['sell']);
  assert.deepEqual((await b.read(set)).rows('data.left', 'kind'), ['token']);
});

test('a restriction is put back, and merged metadata gets a new version', async () => {
  const { b, putBack, listedCas } = await failover({
    async lost(a) {
      await a.write('kv/metadata/guarded', { metadata_cas_required: true });
      await a.write('sys/auth/apps', { type: 'approle' });
      await a.write('auth/apps/role/bound', { token_strictly_bind_ip: true });
    },
    async since(b) {
      await b.write('kv/metadata/guarded', { max_versions: 2 });
    },
  });
  await putBack({ all: true });
  await putBack({ all: true, cas: await listedCas() });
  assert.equal((await b.read('auth/apps/role/bound')).at('data.token_strictly_bind_ip'), true);
  assert.partialDeepStrictEqual((await b.read('kv/metadata/guarded')).at('data'), {
    metadata_cas_required: true,
    current_metadata_version: 2,
  });
});

test('a lost mount displaces none, and one that this cluster may have removed stays away', async () => {
  const { b, list, putBack, listedCas } = await failover({
    async lost(a) {
      await a.write('sys/mounts/kv/tune', { description: 'tuned' });
      await a.write('sys/mounts/both', { type: 'kv' });
    },
    async since(b) {
      for (const path of ['kv', 'accounts']) await b.send('delete', `sys/mounts/${path}`);
      await b.write('sys/mounts/both', { type: 'transit' });
    },
  });
  assert.deepEqual(await list('path', 'state'), ['sys/mounts/accounts conflict', 'sys/mounts/both conflict']);
  const path = 'sys/mounts/both';
  assert.deepEqual(await putBack({ paths: [path], cas: { [path]: (await listedCas())[path] } }), ['failed']);
  await b.write('sys/remount', { from: 'both', to: 'moved' });
  assert.deepEqual(await putBack({ all: true }), ['conflict', 'put-back']);
});

test('the secrets that a lost disable took along are deleted only with their cas', async () => {
  const { b, list, putBack, listedCas } = await failover({
    before: (a) => put(a, 'app', 1),
    async lost(a) {
      await a.send('delete', 'sys/mounts/kv');
    },
  });
  assert.deepEqual([await putBack({ all: true }), await got(b, 'app')], [['conflict', 'conflict'], 1]);
  assert.match(String(await list('reason')), /disabled its whole mount/);
  const only = async (path: string) => putBack({ paths: [path], cas: { [path]: (await listedCas())[path] } });
  assert.deepEqual([await only('kv/data/app'), await only('sys/mounts/kv')], [['put-back'], ['put-back']]);
  assert.equal((await b.read('sys/mounts/kv')).status, 400);
});

async function openDoor(site: Site): Promise<void> {
  await site.write('sys/auth/apps', { type: 'approle' });
  await site.write('auth/apps/role/shop', { role_id: 'one' });
  await site.write('auth/apps/role/shop/custom-secret-id', { secret_id: 'two' });
}
const enter = (site: Site) => site.write('auth/apps/login', { role_id: 'one', secret_id: 'two' });

test('a lost group takes in the entity that its member has got from a later login', async () => {
  const { b, set, list, putBack } = await failover({
    before: openDoor,
    async lost(a) {
      const member_entity_ids = [(await enter(a)).at('auth.entity_id')];
      await a.write('identity/group', { name: 'shops', policies: ['sell'], member_entity_ids });
    },
    since: enter,
  });
  assert.deepEqual(await list('name', 'state'), ['one same', 'shops ready']);
  const [, group] = await list('path');
  assert.equal((await b.write(set, { paths: [group] })).at('data.put_back'), 1);
  assert.deepEqual((await enter(b)).at('auth.identity_policies'), ['sell']);
  assert.deepEqual(await putBack({ all: true }), ['same', 'same']);
});

test('a lost entity absorbs the one of a later login only with its cas, and keeps its token and groups', async () => {
  let id: unknown;
  const { b, list, putBack, listedCas } = await failover({
    before: openDoor,
    async lost(a) {
      id = (await enter(a)).at('auth.entity_id');
      await a.write(`identity/entity/id/${id}`, { name: 'shop', policies: ['sell'] });
    },
  });
  const later = await enter(b);
  const member_entity_ids = [later.at('auth.entity_id')];
  await b.write('identity/group', { name: 'buyers', policies: ['buy'], member_entity_ids });
  assert.deepEqual(await putBack({ all: true }), ['conflict']);
  assert.match(String(await list('reason')), /merges/);
  assert.deepEqual(await putBack({ all: true, cas: await listedCas() }), ['put-back']);
  assert.deepEqual([await list('state'), (await enter(b)).at('auth.entity_id')], [['same'], id]);
  const token = await b.send('read', 'auth/token/lookup-self', {}, later.text('auth.client_token'));
  assert.deepEqual(token.at('data.identity_policies'), ['buy', 'sell']);
});

test('an entity or a group that an operator has created again here is a conflict, and stays', async () => {
  const make = async (site: Site, policies: readonly string[]) => {
    await site.write('identity/entity', { name: 'anna', policies });
    await site.write('identity/group', { name: 'shops', policies });
    await site.write(`identity/entity/id/${(await enter(site)).at('auth.entity_id')}`, { policies });
  };
  const { b, clock, list, putBack, listedCas } = await failover({
    before: openDoor,
    lost: (a) => make(a, ['lost']),
  });
  await clock.advance(1000);
  await make(b, ['newer']);
  assert.deepEqual(await list('state'), Array(3).fill('conflict'));
  assert.deepEqual(await putBack({ all: true, cas: await listedCas() }), Array(3).fill('failed'));
  assert.deepEqual((await enter(b)).at('auth.identity_policies'), ['newer']);
});

test('a lost merge of entities needs no cas', async () => {
  let [from, to]: unknown[] = [];
  const { b, putBack } = await failover({
    async before(a) {
      await openDoor(a);
      to = (await a.write('identity/entity', { name: 'shop' })).at('data.id');
      from = (await enter(a)).at('auth.entity_id');
    },
    lost: (a) => a.write('identity/entity/merge', { from_entity_ids: [from], to_entity_id: to }),
  });
  assert.deepEqual(await waitingRestrictions(b), []);
  assert.deepEqual(await putBack({ all: true }), ['put-back', 'put-back']);
  assert.equal((await enter(b)).at('auth.entity_id'), to);
});

const header = (site: Site, name: string) => site.write(`sys/config/auditing/request-headers/${name}`);

test('the items of one entry come back one by one, and none undoes a change made here', async () => {
  const { b, list, putBack } = await failover({
    before: (a) => header(a, 'old'),
    async lost(a) {
      for (const name of ['one', 'two']) await header(a, name);
    },
  });
  assert.deepEqual(await putBack({ paths: ['sys/config/auditing/request-headers/one'] }), ['put-back']);
  await header(b, 'own');
  assert.deepEqual(await list('state'), ['same', 'ready']);
  await putBack({ all: true });
  const { headers } = (await b.read('sys/config/auditing/request-headers')).at('data') as Json;
  assert.deepEqual(
    Object.keys(headers as Json)
      .filter((name) => name.length === 3)
      .sort(),
    ['old', 'one', 'own', 'two'],
  );
});

test('when both clusters changed the mount table, a difference of unknown origin is a conflict', async () => {
  const { b, list, putBack } = await failover({
    async lost(a) {
      await a.write('sys/mounts/kv/tune', { max_lease_ttl: 60 });
      await a.write('sys/mounts/accounts/tune', { max_lease_ttl: 60 });
    },
    since: (b) => b.write('sys/mounts/own', { type: 'kv' }),
  });
  assert.deepEqual(await list('path', 'state'), [
    'sys/mounts/kv/tune conflict',
    'sys/mounts/accounts/tune ready',
  ]);
  assert.deepEqual(await putBack({ all: true }), ['conflict', 'put-back']);
  assert.equal((await b.read('sys/mounts/own')).status, 200);
});

test('a table of pages gives its lost mounts and tunes too', async () => {
  const description = 'x'.repeat(60_000);
  const { b, list, putBack } = await failover({
    async before(a) {
      for (let n = 0; n < 20; n++) await a.write(`sys/mounts/m${n}`, { type: 'kv', description });
    },
    async lost(a) {
      await a.write('sys/mounts/m3/tune', { max_lease_ttl: 60 });
      await a.write('sys/mounts/m3a', { type: 'kv' });
      await a.write('m3a/app', { v: 1 });
    },
  });
  assert.ok(await b.vault.core.store.read((tx) => tx.get('shared/core/mounts-pages/head')));
  assert.deepEqual((await list('path')).sort(), ['m3a/app', 'sys/mounts/m3/tune', 'sys/mounts/m3a']);
  assert.deepEqual(await putBack({ all: true }), Array(3).fill('put-back'));
  assert.equal((await b.read('m3a/app')).at('data.v'), 1);
});

test('a lost issuer comes back beside one that this cluster has generated since', async () => {
  const root = (site: Site, name: string) =>
    site.write('pki/root/generate/internal', { common_name: name, issuer_name: name, key_type: 'ec' });
  const { b, putBack, listedCas } = await failover({
    async before(a) {
      await a.write('sys/mounts/pki', { type: 'pki' });
      await a.write('pki/roles/web', { allow_any_name: true, key_type: 'ec', ttl: '1h' });
      await root(a, 'old');
    },
    lost: (a) => root(a, 'lost'),
    since: (b) => root(b, 'own'),
  });
  await putBack({ all: true, cas: await listedCas() });
  for (const name of ['old', 'lost', 'own'])
    await b.write(`pki/issuer/${name}/issue/web`, { common_name: 'web' });
  assert.equal((await b.read('pki/issuer/default')).at('data.issuer_name'), 'old');
});

test('a lost mount takes the place of the one that was disabled for it', async () => {
  const { b, set, putBack } = await failover({
    async lost(a) {
      await a.send('delete', 'sys/mounts/accounts');
      await a.write('sys/mounts/accounts', { type: 'transit' });
    },
  });
  for (const action of ['delete', 'write']) {
    const row = (await b.read(set))
      .rows('data.writes', 'action', 'cas')
      .find((one) => one.startsWith(action));
    await putBack({ all: true, cas: { 'sys/mounts/accounts': row?.split(' ')[1] } });
  }
  assert.equal((await b.read('sys/mounts/accounts')).at('data.type'), 'transit');
});

test('a deny on the path of a write holds for its put-back', async () => {
  const { b, set } = await failover({ lost: (a) => put(a, 'closed', 1).then(() => put(a, 'open', 1)) });
  const policy = `path "${DR}/*" { capabilities = ["update", "sudo"] }\npath "kv/data/closed" { capabilities = ["deny"] }`;
  await b.write('sys/policies/acl/dr', { policy });
  const token = (await b.write('auth/token/create', { policies: ['dr'] })).text('auth.client_token');
  assert.deepEqual((await b.write(set, { all: true }, token)).rows('data.results', 'result'), [
    'failed',
    'put-back',
  ]);
  assert.equal(await got(b, 'closed'), undefined);
});

test('a lost rekey is named, with the command that settles it', async () => {
  const { b, set } = await failover({
    lost: (a) =>
      a.vault.core.store.transact(async (tx) => tx.put('shared/core/unseal-keys-backup', new Uint8Array(1))),
  });
  const answer = await b.read(set);
  assert.equal(answer.at('data.left.0.paths.0.path'), 'sys/rekey/update');
  assert.match(answer.text('data.left.0.reason'), /operator dr follow/);
});

test('a lost revocation of a token is reported as repeated', async () => {
  let token = '';
  const { b, set } = await failover({
    async before(a) {
      token = (await a.write('auth/token/create', { policies: ['default'] })).text('auth.client_token');
    },
    lost: (a) => a.write('auth/token/revoke', { token }),
  });
  const answer = await b.read(set);
  assert.match(answer.text('data.left.0.reason'), /repeats the revocations by itself/);
  assert.deepEqual(answer.at('data.unapplied_revocations'), []);
  assert.equal((await b.send('read', 'auth/token/lookup-self', {}, token)).status, 403);
});
