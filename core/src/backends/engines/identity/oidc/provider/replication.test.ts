/** The provider through a failover and a change of the active node, and on a performance secondary. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Json } from '../../../../../model/logical/request.ts';
import {
  CALLBACK,
  claimsIn,
  Flow,
  OIDC,
  outcome,
  prepare,
} from '../../../../../testing/backends/oidc-provider.ts';
import { overwrite, waitingRestrictions } from '../../../../../testing/put-back.ts';
import { Regions } from '../../../../../testing/regions.ts';
import { type Node, SeveralNodes } from '../../../../../testing/several-nodes.ts';
import { DR, PERFORMANCE, Sites } from '../../../../../testing/sites.ts';

test('a failover that loses the exchange of a code does not revive it; issuer, tokens and a lost client keep working', async () => {
  const { sites, a, b } = await Sites.pair();
  const [before, after] = [new Flow(sites, a), new Flow(sites, b)];
  await prepare(a);
  const { token } = await before.logIn();
  const app = await before.client('app');
  await a.write(`${OIDC}/config`, { issuer: 'https://tokens.test' });
  const code = await before.code(token, app);
  await sites.part(a, b);
  const first = await before.exchange(code, app);
  const lost = await before.client('lost');
  await a.write(`${OIDC}/client/app`, { redirect_uris: ['https://app.test/callback', 'https://more.test'] });
  await sites.settle(b.operate('promote'));

  assert.match(outcome(await after.exchange(code, app)), /^400 invalid_grant/);
  assert.equal(outcome(await after.userinfo(first.text('access_token'))), 'ok');
  const issuerIn = (idToken: string) => claimsIn(idToken)['iss'];
  assert.equal(issuerIn((await after.tokens(token, app)).text('id_token')), issuerIn(first.text('id_token')));
  assert.match((await b.read(`${OIDC}/provider/default`)).text('warnings'), /as before this node took over/);

  await sites.rejoin(b, a);
  assert.deepEqual(await waitingRestrictions(b), []);
  const id = (await b.read(`${DR}/put-back`)).text('data.sets.0.id');
  await sites.settle(b.write(`${DR}/put-back/${id}`, { all: true }));
  assert.equal(outcome(await after.tokens(token, lost)), 'ok');
  assert.match(outcome(await after.exchange(code, app)), /^400 invalid_grant/);
});

test('the lost deletion of an OIDC or PKI key is not put back once the key is in use', async () => {
  const { sites, a, b } = await Sites.pair();
  await prepare(a);
  await a.write('sys/mounts/pki', { type: 'pki' });
  const key_ref = (await a.write('pki/keys/generate/internal', { key_type: 'ec' })).text('data.key_id');
  await sites.part(a, b);
  const paths = [`${OIDC}/key/fast`, `pki/key/${key_ref}`];
  for (const path of paths) await a.send('delete', path);
  await sites.settle(b.operate('promote'));
  await new Flow(sites, b).client('app');
  await b.write('pki/root/generate/existing', { common_name: 'Root', key_ref });
  await sites.rejoin(b, a);
  for (const path of paths) {
    await overwrite(b, [path]);
    assert.equal((await b.read(path)).status, 200, path);
  }
});

test('a performance secondary logs users in without its primary, under its own issuer and with its own codes', async () => {
  const regions = new Regions();
  const [a, b] = [await regions.add('a'), await regions.add('b')];
  const [primary, secondary] = [new Flow(regions, a), new Flow(regions, b)];
  await prepare(a);
  await regions.settle(a.write(`${PERFORMANCE}/primary/enable`));
  await regions.join(a, b);
  const app = await secondary.client('app');
  const foreign = await primary.code((await primary.logIn()).token, app);
  const { token } = await secondary.logIn();
  await regions.inStep(a, b);
  regions.network.cut(a.address, b.address);

  assert.match(outcome(await secondary.exchange(foreign, app)), /^400 invalid_grant/);
  const answer = await secondary.tokens(token, app);
  const issuer = `${b.vault.core.config.apiAddress}/v1/${OIDC}/provider/default`;
  assert.equal(claimsIn(answer.text('id_token'))['iss'], issuer);
  assert.equal(outcome(await secondary.userinfo(answer.text('access_token'))), 'ok');
});

test('a code outlives a change of the active node, and is used once whichever node gets it', async () => {
  const cluster = new SeveralNodes();
  await cluster.begin(2);
  const first = cluster.active();
  const second = cluster.nodes.find((node) => node !== first);
  assert.ok(first !== undefined && second !== undefined);
  const send = async (operation: 'read' | 'update', path: string, body: Json = {}, token?: string) =>
    (await cluster.settle(cluster.call(second, operation, path, body, token))).json;
  await send('update', `${OIDC}/key/default`, { algorithm: 'EdDSA' });
  await send('update', `${OIDC}/client/app`, { redirect_uris: CALLBACK, assignments: 'allow_all' });
  const { client_id, client_secret } = (await send('read', `${OIDC}/client/app`))['data'] as Json;
  await send('update', 'auth/token/roles/people', { allowed_entity_aliases: 'ann' });
  const user = await send('update', 'auth/token/create/people', { entity_alias: 'ann', policies: 'default' });
  const request = { client_id, redirect_uri: CALLBACK, response_type: 'code', scope: 'openid' };
  const token = String((user['auth'] as Json)['client_token']);
  const { code } = await send('update', `${OIDC}/provider/default/authorize`, request, token);
  await send('update', 'sys/step-down');
  await cluster.until('the other node is active', () => cluster.active() === second);

  const grant = { client_id, client_secret, code, grant_type: 'authorization_code', redirect_uri: CALLBACK };
  const exchange = (node: Node) => cluster.call(node, 'update', `${OIDC}/provider/default/token`, grant, '');
  const answers = await cluster.settle(Promise.all(cluster.nodes.map(exchange)));
  assert.deepEqual(answers.map(({ status }) => status).sort(), [200, 400]);
  await cluster.close();
});
