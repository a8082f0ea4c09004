import assert from 'node:assert/strict';
import { test } from 'node:test';
import { overwrite, waitingRestrictions } from '../../../testing/put-back.ts';
import { appRole, inTurn } from '../../../testing/quota-logins.ts';
import { Regions } from '../../../testing/regions.ts';
import { servedSite, statuses } from '../../../testing/served.ts';
import { type Answer, DR, type Site, Sites } from '../../../testing/sites.ts';
import { entriesOf, Team } from '../../../testing/teams.ts';

const QUOTA = 'sys/quotas/lease-count';
const LOGIN = 'auth/approle/login';

type Client = Pick<Site | Team, 'read'> & {
  send(operation: 'update', path: string, body: Record<string, unknown>): Promise<Answer>;
};

const token = (client: Client, body = {}) =>
  client.send('update', 'auth/token/create', { policies: ['default'], ...body });
const counter = async (client: Client, name: string) =>
  (await client.read(`${QUOTA}/${name}`)).at('data.counter');
const atOnce = async (count: number, send: () => Promise<Answer>) =>
  statuses(await Promise.all(Array.from({ length: count }, send)));

async function alone() {
  const sites = new Sites();
  const site = await sites.add('a');
  await site.write('sys/mounts/accounts', { type: 'accounts' });
  return { sites, site, root: new Team(site, ''), clock: sites.env.clock };
}

test('existing leases count, and one that ends frees quota', async () => {
  const { sites, site, clock } = await alone();
  const first = await token(site);
  await token(site, { ttl: '5s' });
  assert.ok(!site.vault.core.barrier.ledger.features().includes('lease-count-quotas'));
  await site.write(`${QUOTA}/all`, { max_leases: 3 });
  assert.ok(site.vault.core.barrier.ledger.features().includes('lease-count-quotas'));
  assert.deepEqual((await site.read(`${QUOTA}/all`)).at('data'), {
    ...{ counter: 2, inheritable: true, max_leases: 3 },
    ...{ name: 'all', path: '', role: '', type: 'lease-count' },
  });
  await token(site);
  const before = await entriesOf(site);
  const refused = await token(site);
  assert.deepEqual(
    [refused.status, refused.at('errors')],
    [429, ['1 error occurred:\n\t* request path "auth/token/create": lease count quota exceeded\n\n']],
  );
  assert.deepEqual(await entriesOf(site), before);
  const metric = (name: string) => sites.env.metrics.value(`vault.quota.lease_count.${name}`);
  assert.deepEqual(['counter', 'max', 'violation'].map(metric), [3, 3, 1]);
  await site.write('auth/token/renew', { token: first.text('auth.client_token') });
  await site.write('auth/token/revoke', { token: first.text('auth.client_token') });
  await clock.advance(7000);
  assert.equal(await inTurn(3, () => token(site)), '200 200 429');
  await site.send('delete', `${QUOTA}/all`);
  assert.equal((await token(site)).status, 200);
  assert.deepEqual([(await site.read(`${QUOTA}/all`)).status, metric('max')], [404, 0]);
});

test('a full quota refuses batch and wrapping tokens, but no root token and no activation token', async () => {
  const { site } = await alone();
  await site.write(`${QUOTA}/all`, { max_leases: 1 });
  assert.equal(await inTurn(2, () => token(site, { type: 'batch' })), '200 200');
  await token(site);
  assert.equal((await token(site, { type: 'batch' })).status, 429);
  assert.equal((await site.send('update', 'sys/wrapping/wrap', { a: 'b' }, undefined, 60_000)).status, 429);
  for (const ttl of ['0', '1h']) assert.equal((await token(site, { policies: ['root'], ttl })).status, 200);
  await site.write(`${DR}/primary/enable`);
  await site.write(`${DR}/primary/secondary-token`, { id: 'b' });
  assert.equal(await counter(site, 'all'), 3);
});

test('invalid quotas are refused', async () => {
  const { site } = await alone();
  await site.write(`${QUOTA}/all`, { max_leases: 3 });
  for (const [body, error] of [
    [{ max_leases: 0, path: 'accounts' }, /'max_leases' is invalid/],
    [{}, /similar properties exists under the name "all"/],
    [{ path: 'nowhere' }, /invalid mount path "nowhere\/"/],
    [{ inheritable: false }, /all global quotas must be inheritable/],
    [{ path: 'accounts', inheritable: true }, /only namespace quotas can be configured as inheritable/],
    [{ path: 'accounts', role: 'a' }, /not a valid auth method/],
    [{ path: 'auth/token/create', role: 'a' }, /both a path suffix and a role/],
  ] as const) {
    const answer = await site.send('update', `${QUOTA}/other`, { max_leases: 1, ...body });
    assert.equal(answer.status, 400);
    assert.match(answer.text('errors'), error);
  }
});

test('concurrent requests stay within the limit without conflicts, and no refused one makes an external call', async () => {
  const { sites, site } = await alone();
  await site.write(`${QUOTA}/tokens`, { path: 'auth/token', max_leases: 20 });
  await site.write(`${QUOTA}/accounts`, { path: 'accounts', max_leases: 4 });
  await counter(site, 'tokens');
  const conflicts = () => sites.env.metrics.value('vault.barrier.conflict');
  const before = conflicts();
  assert.deepEqual(await atOnce(50, () => token(site)), { 200: 20, 429: 30 });
  assert.equal(conflicts(), before);
  const wrapped = () => site.send('read', 'accounts/creds/app', {}, undefined, 60_000);
  assert.equal((await site.read('accounts/creds/app')).status, 200);
  assert.deepEqual(await atOnce(5, wrapped), { 200: 1, 429: 4 });
  assert.deepEqual(await atOnce(5, () => site.read('accounts/creds/app')), { 200: 1, 429: 4 });
  assert.deepEqual([sites.accounts.accounts.size, await counter(site, 'accounts')], [3, 4]);
});

test('a lease counts against the most specific quota only, and a refused login keeps its secret ID', async () => {
  const { site, root } = await alone();
  const [web, ci] = [await appRole(root, 'web', { secret_id_num_uses: 3 }), await appRole(root, 'ci')];
  const old = await site.write(LOGIN, web);
  await site.write(LOGIN, ci);
  await site.write(`${QUOTA}/all`, { max_leases: 2 });
  assert.equal(await counter(site, 'all'), 2);
  await site.write(`${QUOTA}/web`, { path: 'auth/approle', role: 'Web', max_leases: 2 });
  assert.deepEqual([await counter(site, 'all'), await counter(site, 'web')], [1, 1]);
  assert.equal(await inTurn(2, () => site.send('update', LOGIN, ci)), '200 429');
  assert.equal(await inTurn(3, () => site.send('update', LOGIN, web)), '200 429 429');
  await site.write('auth/token/revoke', { token: old.text('auth.client_token') });
  assert.equal((await site.send('update', LOGIN, ci)).status, 429);
  assert.equal((await site.send('update', LOGIN, web)).status, 200);
  await site.write(`${QUOTA}/app`, { path: 'accounts/creds/a*', max_leases: 1 });
  assert.equal(await inTurn(2, () => site.read('accounts/creds/app')), '200 429');
  assert.equal((await site.read('accounts/creds/other')).status, 429);
  await site.send('delete', `${QUOTA}/web`);
  assert.equal(await counter(site, 'all'), 4);
});

test('the limit holds on request workers', async () => {
  const { site, one, two } = await servedSite();
  const web = await appRole(new Team(site, ''), 'web');
  await site.write(LOGIN, web);
  await site.write(`${QUOTA}/all`, { max_leases: 10 });
  await site.write(`${QUOTA}/web`, { path: 'auth/approle', role: 'web', max_leases: 5 });
  for (const worker of [one, two]) assert.equal((await token({ ...worker, read: site.read })).status, 200);
  assert.deepEqual(await atOnce(30, () => token(site)), { 200: 8, 429: 22 });
  assert.deepEqual(await atOnce(12, () => site.send('update', LOGIN, web)), { 200: 4, 429: 8 });
  assert.equal((await one.send('update', 'auth/token/create', { type: 'batch', policies: 'a' })).status, 429);
  assert.deepEqual([await counter(site, 'all'), await counter(site, 'web')], [10, 5]);
});

test('the limit holds after a restart and a promotion, and a lost quota is applied again', async () => {
  const { sites, a, b } = await Sites.pair();
  await a.write(`${QUOTA}/all`, { max_leases: 3 });
  await a.write(`${QUOTA}/raised`, { path: 'kv', max_leases: 1 });
  const team = await Team.create(a, 'team');
  await a.restart();
  await sites.settle(a.write('sys/unseal', { key: a.keys.unseal }));
  assert.deepEqual(await atOnce(5, () => token(a)), { 200: 2, 429: 3 });
  await sites.part(a, b);
  await a.write(`${QUOTA}/raised`, { path: 'kv', max_leases: 2 });
  await team.write(`${QUOTA}/own`, { max_leases: 1 });
  await sites.settle(b.operate('promote'));
  assert.equal((await token(b)).status, 429);
  await sites.rejoin(b, a);
  assert.deepEqual(await waitingRestrictions(b), [`team/${QUOTA}/own`]);
  await sites.settle(overwrite(b, [`team/${QUOTA}/own`]));
  await b.send('delete', `${QUOTA}/all`);
  assert.deepEqual([(await token(b)).status, (await token(team.on(b))).status], [200, 429]);
});

test('a performance secondary counts its own leases, and refuses a login before the primary spends its secret ID', async () => {
  const { regions, a, b } = await Regions.joined();
  const web = await appRole(new Team(a, ''), 'web', { secret_id_num_uses: 9 });
  await regions.settle(b.write(`${QUOTA}/web`, { path: 'auth/approle', role: 'web', max_leases: 2 }));
  assert.equal(await inTurn(3, () => regions.settle(a.send('update', LOGIN, web))), '200 200 429');
  assert.equal(await counter(b, 'web'), 0);
  assert.equal(await inTurn(3, () => regions.settle(b.send('update', LOGIN, web))), '200 200 429');
  assert.equal(
    (await a.write('auth/approle/role/web/secret-id/lookup', web)).at('data.secret_id_num_uses'),
    5,
  );
});

test("a namespace's quota adds to those above it, which it can neither see nor lift", async () => {
  const { site } = await alone();
  const team = await Team.create(site, 'team');
  const child = await Team.create(site, 'team/child');
  await site.write(`${QUOTA}/q`, { path: 'team', max_leases: 3 });
  await team.write(`${QUOTA}/q`, { path: 'auth/token', max_leases: 100 });
  assert.equal(await inTurn(3, () => token(team)), '200 200 429');
  assert.equal(await inTurn(2, () => token(child)), '200 200');
  await site.write(`${QUOTA}/q`, { path: 'team', max_leases: 8, inheritable: true });
  await team.write(`${QUOTA}/child`, { path: 'child', max_leases: 4 });
  assert.equal(await inTurn(2, () => token(child)), '200 429');
  assert.equal(await inTurn(2, () => token(team)), '200 429');
  assert.deepEqual(
    [await counter(site, 'q'), await counter(team, 'q'), await counter(team, 'child')],
    [8, 4, 4],
  );
  assert.deepEqual([await team.keys(QUOTA), await child.keys(QUOTA)], [['child', 'q'], undefined]);
  assert.equal((await team.read(`${QUOTA}/child`)).at('data.path'), 'child/');
  assert.equal((await token(site)).status, 200);
});
