/** The provider through a failover, and on a performance secondary. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Regions } from '../../../../testing/regions.ts';
import { DR, PERFORMANCE, Sites } from '../../../../testing/sites.ts';
import { claimsIn, Flow, OIDC, outcome, prepare } from './testing/flow.ts';

test('a failover that loses the exchange of a code does not revive it; issuer, tokens and a lost client go on', async () => {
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
  assert.deepEqual((await b.read(`${DR}/revived`)).rows('data.credentials', 'path'), []);
  const id = (await b.read(`${DR}/put-back`)).text('data.sets.0.id');
  await sites.settle(b.write(`${DR}/put-back/${id}`, { all: true }));
  assert.equal(outcome(await after.tokens(token, lost)), 'ok');
  assert.match(outcome(await after.exchange(code, app)), /^400 invalid_grant/);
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
