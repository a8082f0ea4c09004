/** The on-call token rejoins the members of a replication set, and connects no other cluster to them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ON_CALL_POLICY } from '@holdfast/api/operator-policies';
import { Regions } from '../testing/regions.ts';
import { DR, PERFORMANCE, type Site, Sites } from '../testing/sites.ts';

const FOREIGN = /the rejoin token is incomplete or belongs to another replication set/;

async function batchToken(site: Site, policy = ON_CALL_POLICY): Promise<string> {
  await site.write('sys/policies/acl/operator', { policy });
  const body = { policies: ['operator'], type: 'batch', ttl: '720h' };
  return (await site.write('auth/token/create-orphan', body)).text('auth.client_token');
}

async function afterFailover() {
  const { sites, a, b } = await Sites.pair();
  const onCall = await batchToken(a);
  await sites.inSync(a, b);
  await sites.settle(b.write(`${DR}/failover`, { force: true, dr_operation_token: onCall }));
  await sites.until('fenced', async () => (await a.status('role')) === 'fenced');
  return { sites, a, b, onCall };
}

test('follow needs only the right to a rejoin token, also after a rotation of the keyring', async () => {
  const { sites, a, b, onCall } = await afterFailover();
  await b.write('sys/rotate');
  await sites.settle(a.write(`${DR}/follow`, { primary_token: onCall }, onCall));
  await sites.inSync(b, a);
});

test('a rejoin token reconnects a demoted primary, and is refused when it is cut short', async () => {
  const { sites, a, b, onCall } = await afterFailover();
  await sites.settle(a.write(`${DR}/primary/demote`));
  const whole = (await b.write(`${DR}/primary/rejoin-token`, { id: 'a' }, onCall)).text('data.token');
  const update = (token: string) =>
    sites.settle(a.send('update', `${DR}/secondary/update-primary`, { token, dr_operation_token: onCall }));
  for (const end of [7, 12, 40, -4])
    assert.match((await update(whole.slice(0, end))).text('errors.0'), FOREIGN);
  assert.equal((await update(` ${whole}\r\n`)).status, 200);
  await sites.inSync(b, a);
});

test('a rejoin token reconnects a performance primary, which takes no other token from on-call', async () => {
  const { regions, a, b } = await Regions.joined();
  const onCall = await batchToken(a);
  await regions.inStep(a, b);
  await regions.settle(a.write(`${PERFORMANCE}/primary/demote`, {}, onCall));
  await regions.settle(b.write(`${PERFORMANCE}/secondary/promote`, {}, onCall));
  const update = (token: string) =>
    regions.settle(a.send('update', `${PERFORMANCE}/secondary/update-primary`, { token }, onCall));
  const ordinary = await regions.activationToken(b, 'other');
  assert.equal((await update(ordinary)).status, 403);
  assert.match((await update(ordinary.replace(/^[^.]*/, 'rejoin'))).text('errors.0'), FOREIGN);
  const made = await b.write(`${PERFORMANCE}/primary/rejoin-token`, { id: 'a' }, onCall);
  assert.equal((await update(made.text('data.token'))).status, 200);
  await regions.inStep(b, a);
});

for (const kind of [DR, PERFORMANCE]) {
  test(`on-call cannot enroll a new cluster at ${kind}`, async () => {
    const sites = new Sites();
    const [a, outsider] = [await sites.add('a'), await sites.add('outsider')];
    await sites.settle(a.write(`${kind}/primary/enable`));
    const onCall = await batchToken(a);
    assert.equal(
      (await a.send('update', `${kind}/primary/secondary-token`, { id: 'x' }, onCall)).status,
      403,
    );
    const key = (await outsider.write(`${kind}/secondary/generate-public-key`)).text(
      'data.secondary_public_key',
    );
    for (const body of [{ id: 'x' }, { id: 'y', secondary_public_key: key }]) {
      const token = (await a.write(`${kind}/primary/rejoin-token`, body, onCall)).text('data.token');
      const answer = await sites.settle(outsider.send('update', `${kind}/secondary/enable`, { token }));
      assert.match(answer.text('errors.0'), FOREIGN);
    }

    const denied = await batchToken(
      a,
      `${ON_CALL_POLICY}path "${kind}/primary/secondary-token" { capabilities = ["deny"] }`,
    );
    assert.equal((await a.send('update', `${kind}/primary/rejoin-token`, { id: 'z' }, denied)).status, 403);
  });
}

test('on-call cannot force foreign keys onto a cluster', async () => {
  const { sites, a, b } = await Sites.pair();
  const onCall = await batchToken(a);
  await sites.inSync(a, b);
  for (const [site, path, body] of [
    [a, 'backup/restore', {}],
    [b, 'secondary/update-primary', { dr_operation_token: onCall }],
  ] as const) {
    const isDenied = async (force: unknown) => {
      const answer = await sites.settle(site.send('update', `${DR}/${path}`, { ...body, force }, onCall));
      return /permission denied|valid DR operation token/.test(answer.text('errors.0'));
    };
    for (const force of [true, 'true', 'T', 1, '1']) assert.ok(await isDenied(force), `${path} ${force}`);
    assert.ok(!(await isDenied(false)), path);
  }
});

test('a DR secondary does not follow a primary that has its history, but not its keys', async (t) => {
  const { sites, a, b } = await Sites.pair();
  const token = (await a.write(`${DR}/primary/secondary-token`, { id: 'again' })).text('wrap_info.token');
  t.mock.method(a.vault.core.barrier, 'lineageMac', () => new Uint8Array(32));
  await assert.rejects(sites.settle(b.operate('update-primary', { token })), /does not have the keys/);
});
