/** Providers, clients, scopes and assignments. The tests share one server. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Json } from '../../../../../model/logical/request.ts';
import { Flow, OIDC, outcome, prepare } from '../../../../../testing/backends/oidc-provider.ts';
import { Sites } from '../../../../../testing/sites.ts';

const sites = new Sites();
const site = await sites.add('a');
const flow = new Flow(sites, site);
const address = site.vault.core.config.apiAddress;

const write = (path: string, body: Json = {}) => flow.send(`${OIDC}/${path}`, body);
const read = async (path: string) => (await site.read(`${OIDC}/${path}`)).at('data') as Json;
const remove = (path: string) => site.send('delete', `${OIDC}/${path}`);
const list = (kind: string) => site.send('list', `${OIDC}/${kind}/`);
const algorithms = async (provider: string) =>
  (await site.read(`${OIDC}/provider/${provider}/.well-known/keys`)).rows('keys', 'alg');

test('the default provider and allow_all exist without any stored entry, and cannot be removed', async () => {
  const { index } = site.vault.core.barrier.ledger.head();
  const issuer = `${address}/v1/${OIDC}/provider/default`;
  assert.deepEqual(await read('provider/default'), {
    allowed_client_ids: ['*'],
    issuer,
    scopes_supported: [],
  });
  assert.deepEqual(await read('assignment/allow_all'), { entity_ids: ['*'], group_ids: ['*'] });
  assert.deepEqual((await list('assignment')).at('data.keys'), ['allow_all']);
  const discovery = await site.send(
    'read',
    `${OIDC}/provider/default/.well-known/openid-configuration`,
    {},
    '',
  );
  assert.equal(discovery.at('issuer'), issuer);
  assert.equal(
    discovery.at('authorization_endpoint'),
    `${address}/ui/vault/${OIDC}/provider/default/authorize`,
  );
  assert.deepEqual(await algorithms('default'), []);
  for (const refused of [
    remove('provider/default'),
    remove('assignment/allow_all'),
    write('assignment/allow_all', { entity_ids: 'a' }),
  ])
    assert.match((await refused).text('errors'), /not allowed/);
  assert.equal(site.vault.core.barrier.ledger.head().index, index);
  await prepare(site);
});

test('the first client of the default key generates it with the settings that it has', async () => {
  await write('key/default', { algorithm: 'ES256', allowed_client_ids: 'an-old-role' });
  const client = await flow.client('first', { key: 'default' });
  assert.deepEqual(await algorithms('default'), ['ES256', 'ES256']);
  assert.deepEqual((await site.read(`${OIDC}/.well-known/keys`)).at('keys'), []);
  assert.equal(
    outcome(await flow.tokens((await flow.logIn()).token, client)),
    '401 invalid_client: client is not authorized to use the key',
  );
});

test('a client keeps its ID, secret and settings through a change, and a list shows no secret', async () => {
  await flow.client('app', { id_token_ttl: '10m', redirect_uris: ['https://b.test', 'https://a.test'] });
  const before = await read('client/app');
  assert.match(String(before['client_secret']), /^hvo_secret_\w{64}$/);
  assert.deepEqual(before['redirect_uris'], ['https://a.test', 'https://b.test']);
  await write('client/app', { access_token_ttl: 60, client_id: 'mine', client_secret: 'mine' });
  assert.deepEqual(await read('client/app'), { ...before, access_token_ttl: 60 });
  const { client_secret: _, ...open } = await read('client/app');
  assert.deepEqual((await list('client')).at('data.key_info.app'), open);
  assert.equal((await flow.client('native', { client_type: 'public' })).client_secret, undefined);
});

test('a write that is wrong, or would break a reference, is refused and changes nothing', async () => {
  await write('assignment/team', { entity_ids: 'B,a,b' });
  assert.deepEqual(await read('assignment/team'), { entity_ids: ['a', 'b'], group_ids: [] });
  await write('scope/user', { template: '{"name": {{identity.entity.name}}}' });
  await write('client/app', { assignments: 'team' });
  await write('provider/p', { scopes_supported: 'user' });
  const { index } = site.vault.core.barrier.ledger.head();
  const cases: readonly (readonly [string, Json | undefined, RegExp])[] = [
    ['client/app', { key: 'default' }, /key modification is not allowed/],
    ['client/app', { client_type: 'public' }, /client_type modification is not allowed/],
    ['client/new', { client_type: 'other' }, /invalid client_type/],
    ['client/app', { authorization_code: false }, /supports only authorization_code=true/],
    ['client/new', { key: 'a/b' }, /key "a\/b" does not exist/],
    ['client/new', { assignments: 'none' }, /assignment "none" does not exist/],
    ['client/new', { key: 'fast', id_token_ttl: '25h' }, /cannot be greater than the verification_ttl/],
    [
      'client/new',
      { key: 'fast', access_token_ttl: -1 },
      /"access_token_ttl": cannot provide negative value '-1'$/,
    ],
    ['client/a b', {}, /unsupported path/],
    ['key/fast', { verification_ttl: '1h' }, /clients with an id_token_ttl greater than 3600 seconds/],
    ['key/fast', undefined, /referenced by these clients: app, native/],
    ['assignment/team', undefined, /referenced by these clients: app/],
    ['scope/user', undefined, /referenced by these providers: p/],
    ['scope/openid', {}, /reserved/],
    ['scope/new', { template: '{"sub": 1}' }, /"sub" not allowed/],
    ['scope/new', { template: 'nope' }, /error parsing template JSON/],
    ['provider/p', { scopes_supported: 'none' }, /scope "none" does not exist/],
    ['provider/p', { issuer: 'https://id.test/path' }, /invalid issuer/],
  ];
  for (const [path, body, message] of cases)
    assert.match((await (body ? write(path, body) : remove(path))).text('errors'), message, path);
  assert.equal(site.vault.core.barrier.ledger.head().index, index);
});

test('a write warns of conflicting scopes and of a redirect URI that no browser is sent to', async () => {
  await write('scope/also', { template: '{"name": "x"}' });
  const conflicting = await write('provider/p', { scopes_supported: 'user,also' });
  assert.match(conflicting.text('warnings'), /conflict "name" in scopes "user", "also"/);
  for (const uri of ['app.test/callback', 'JavaScript:alert(1)'])
    assert.match((await write('client/app', { redirect_uris: [uri] })).text('warnings'), /will not redirect/);
  assert.equal((await write('client/app', { redirect_uris: ['com.example.app:/done'] })).status, 204);
});

test('a provider has its own issuer, and publishes only the keys of its clients', async () => {
  const id = (await read('client/app'))['client_id'];
  await write('config', { issuer: 'https://tokens.test' });
  await write('provider/own', { issuer: 'https://id.test', allowed_client_ids: [id, 'no/such'] });
  assert.equal((await read('provider/own'))['issuer'], `https://id.test/v1/${OIDC}/provider/own`);
  assert.equal((await read('provider/p'))['issuer'], `${address}/v1/${OIDC}/provider/p`);
  assert.deepEqual(await algorithms('own'), ['EdDSA', 'EdDSA']);
  const allowing = await site.send('list', `${OIDC}/provider/`);
  assert.deepEqual(allowing.at('data.keys'), ['default', 'own', 'p']);
  await remove('client/app');
  assert.deepEqual(await algorithms('own'), []);
  assert.equal((await site.read(`${OIDC}/provider/none/.well-known/keys`)).status, 404);
});

test('an imported client keeps its ID and secret, which no second client may have', async () => {
  const client = { client_id: 'old-id', client_secret: 'old-secret' };
  const settings = { key: 'fast', assignments: 'allow_all', redirect_uris: 'https://app.test/callback' };
  const bring = (body: Json) => flow.send('sys/import/oidc-client', { ...settings, ...client, ...body });
  assert.equal((await bring({ name: 'old' })).status, 204);
  assert.equal(outcome(await flow.tokens((await flow.logIn()).token, client)), 'ok');
  assert.match((await bring({ name: 'twin' })).text('errors'), /"old" already has this client ID/);
  assert.match((await bring({ name: 'old', client_secret: '' })).text('errors'), /needs a client_secret/);
  await bring({ name: 'old', client_id: 'new-id' });
  assert.match(outcome(await flow.exchange('x', client)), /^401/);
});
