/** The system time is a year ahead for a while. Nothing waits for that year after its correction. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Site, Sites } from '../testing/sites.ts';
import { tokenOf } from '../testing/tokens.ts';

const YEAR_MS = 365 * 86_400_000;

async function ahead() {
  const sites = new Sites();
  const a = await sites.add('a');
  const { clock } = sites.env;
  clock.setNow(clock.now() + YEAR_MS);
  const correct = async (restarts = false) => {
    clock.setNow(clock.now() - YEAR_MS);
    if (restarts) {
      await sites.settle(a.restart());
      await sites.settle(a.write('sys/unseal', { key: a.keys.unseal }));
    }
    await clock.advance(6000);
  };
  return { sites, a, clock, correct };
}

const lookUp = (site: Site, token: string) => site.send('read', 'auth/token/lookup-self', {}, token);

test('the server returns to the right time, and tokens of the wrong one keep their TTL and its maximum', async () => {
  const { a, clock, correct } = await ahead();
  const create = (more = {}) => tokenOf(a, { ttl: '20s', policies: ['default'], ...more });
  const capped = await create({ explicit_max_ttl: '20s' });
  const tokens = [capped, await create(), await create({ type: 'batch' })];
  await correct();
  assert.equal((await a.read('sys/health')).at('server_time_utc'), Math.floor(clock.now() / 1000));
  assert.equal((await a.send('update', 'auth/token/renew-self', { increment: '1h' }, capped)).status, 200);
  for (const token of tokens) assert.equal((await lookUp(a, token)).at('data.ttl'), 14);
  await clock.advance(14_000);
  for (const token of tokens) assert.equal((await lookUp(a, token)).status, 403);
  await clock.advance(7000);
  assert.equal((await a.send('list', 'auth/token/accessors/')).at('data.keys.length'), 1);
});

test('a secret ID keeps its TTL', async () => {
  const { a, clock, correct } = await ahead();
  await a.write('sys/auth/approle', { type: 'approle' });
  await a.write('auth/approle/role/app', { role_id: 'app', secret_id_ttl: '10s' });
  const secret_id = (await a.write('auth/approle/role/app/secret-id')).text('data.secret_id');
  const logIn = async () =>
    (await a.send('update', 'auth/approle/login', { role_id: 'app', secret_id }, '')).status;
  await correct();
  assert.equal(await logIn(), 200);
  await clock.advance(4000);
  assert.equal(await logIn(), 400);
});

for (const restarts of [false, true]) {
  test(`a lockout keeps its duration, ${restarts ? 'with' : 'without'} a restart`, async () => {
    const { a, clock, correct } = await ahead();
    await a.write('sys/auth/userpass', { type: 'userpass' });
    const user_lockout_config = { lockout_threshold: '1', lockout_duration: '20s' };
    await a.write('sys/auth/userpass/tune', { user_lockout_config });
    await a.write('auth/userpass/users/ann', { password: 'right' });
    const logIn = async (password: string) =>
      (await a.send('update', 'auth/userpass/login/ann', { password }, '')).status;
    await logIn('wrong');
    await correct(restarts);
    assert.equal(await logIn('right'), 403);
    await clock.advance(15_000);
    assert.equal(await logIn('right'), 200);
  });
}

test('keys that are dated in the future are rotated, once', async () => {
  const { a, clock, correct } = await ahead();
  await a.write('sys/rotate');
  await a.write('sys/rotate/config', { interval: '24h' });
  await a.write('sys/mounts/transit', { type: 'transit' });
  await a.write('transit/keys/k', { auto_rotate_period: '1h' });
  await a.write('identity/oidc/key/k', { algorithm: 'ES256' });
  await a.write('identity/oidc/role/r', { key: 'k' });
  await correct();
  await clock.advance(130_000);
  assert.equal((await a.read('sys/key-status')).at('data.term'), 3);
  assert.equal((await a.read('transit/keys/k')).at('data.latest_version'), 2);
  assert.equal((await a.read('identity/oidc/.well-known/keys')).at('keys.length'), 3);
});
