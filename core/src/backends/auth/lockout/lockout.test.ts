/** Lockout through the whole pipeline, with passwords and with secret ids. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LOCKOUT_NAMES_MAX } from '../../../base/limits.ts';
import { testEnv } from '../../../base/testing/env.ts';
import type { CoreConfig } from '../../../requests/kernel/core.ts';
import { systemNode } from '../../../requests/system/testing/system-node.ts';
import { mapStore } from '../../../storage/engine/testing/map-store.ts';
import { createLockout } from './lockout.ts';
import { endLocks } from './locks.ts';
import { lockoutSettings } from './settings.ts';

const MINUTE_MS = 60_000;

async function world(config: Partial<CoreConfig> = {}) {
  const node = await systemNode(config);
  const { rootToken: token } = await node.open();
  const crypto = {
    passwordHash: async (password: string) => `$2b$10$${password.padEnd(53, '.')}`,
    passwordMatches: async (password: string, hash: string) => hash === `$2b$10$${password.padEnd(53, '.')}`,
  };
  Object.assign(node.env.crypto, crypto);
  const ask = async (operation: 'read' | 'update', path: string, body = {}) => {
    const answer = await node.ask(operation, path, { token, body });
    // biome-ignore lint/suspicious/noExplicitAny: answers of many shapes
    return { status: answer.status, ...(answer.body as any) };
  };
  for (const type of ['userpass', 'approle']) await ask('update', `sys/auth/${type}`, { type });
  await ask('update', 'auth/userpass/users/ann', { password: 'right' });
  const login = async (password: string, name = 'ann') =>
    (await node.ask('update', `auth/userpass/login/${name}`, { body: { password } })).status;
  const fail = async (times: number, name = 'ann') => {
    const statuses: number[] = [];
    for (let i = 0; i < times; i++) statuses.push(await login('wrong', name));
    return statuses;
  };
  const locked = async () => (await ask('read', 'sys/locked-users')).data;
  const accessor = async (path: string) => (await ask('read', `sys/auth/${path}`)).data.accessor;
  const rest = (ms: number) => node.env.clock.setNow(node.env.clock.now() + ms);
  const rows = () => node.barrier.read((tx) => tx.scan('local/core/locked-users/', 1000));
  return { ...node, ask, login, fail, locked, accessor, rest, rows };
}

test('five wrong passwords in a row lock a user out for 15 minutes, in any letter case', async () => {
  const { login, fail, rest, locked, accessor } = await world();
  assert.deepEqual(await fail(4), [400, 400, 400, 400]);
  assert.equal(await login('right'), 200, 'a right one ends the row');
  assert.deepEqual(await fail(6, 'Ann'), [400, 400, 400, 400, 400, 403]);
  assert.equal(await login('right', 'ANN'), 403);
  const mount = {
    mount_accessor: await accessor('userpass'),
    counts: 1,
    alias_identifiers: ['ann'],
  };
  assert.deepEqual(await locked(), {
    by_namespace: [{ namespace_id: 'root', namespace_path: '', counts: 1, mount_accessors: [mount] }],
    total: 1,
  });
  rest(15 * MINUTE_MS - 1);
  assert.equal(await login('right'), 403);
  rest(1);
  assert.equal((await locked()).total, 0);
  assert.equal(await login('right'), 200);
});

test('the count of failed logins resets after a period without failures', async () => {
  const { fail, rest } = await world();
  await fail(4);
  rest(15 * MINUTE_MS + 1);
  assert.deepEqual(await fail(5), [400, 400, 400, 400, 400]);
  assert.deepEqual(await fail(1), [403]);
});

test('guessing writes nothing but one entry for each user that exists', async () => {
  const { fail, barrier, rows, login } = await world();
  const head = barrier.ledger.head().index;
  await fail(4);
  for (const name of ['nobody', 'admin', 'root']) {
    assert.deepEqual(await fail(6, name), [400, 400, 400, 400, 400, 403], 'it looks like a user');
  }
  assert.equal(barrier.ledger.head().index, head);
  await fail(10);
  assert.equal(barrier.ledger.head().index, head + 1);
  assert.equal((await rows()).length, 1);
  assert.equal(await login('right'), 403);
});

test('only five of many concurrent guesses are evaluated', async () => {
  const { login } = await world();
  const guesses = await Promise.all(Array.from({ length: 40 }, () => login('wrong')));
  assert.equal(guesses.filter((status) => status === 400).length, 5);
  assert.equal(guesses.filter((status) => status === 403).length, 35);
});

test('a lockout is stored, and holds on another node until it expires', async () => {
  const { fail, login, core, env, rest, rows } = await world();
  await fail(5);
  Object.assign(core, { lockout: createLockout(env) });
  assert.equal(await login('right'), 403);
  rest(15 * MINUTE_MS);
  assert.equal(await endLocks(core.store, env), 1);
  assert.deepEqual(await rows(), []);
  assert.equal(await login('right'), 200);
});

test('an operator can unlock a user', async () => {
  const { fail, login, ask, accessor, rows } = await world();
  await fail(5);
  const at = await accessor('userpass');
  assert.equal((await ask('update', `sys/locked-users/${at}/unlock/ANN`)).status, 204);
  assert.deepEqual([await login('right'), await rows()], [200, []]);
  assert.deepEqual(await fail(5), [400, 400, 400, 400, 400], 'it counts from the beginning');
});

test('lockout settings can be tuned and read per mount', async () => {
  const { fail, login, ask, rest } = await world();
  const tune = (user_lockout_config: object, path = 'userpass') =>
    ask('update', `sys/auth/${path}/tune`, { user_lockout_config });
  assert.equal((await tune({ lockout_threshold: '2', lockout_duration: '1m' })).status, 204);
  assert.deepEqual(await fail(3), [400, 400, 403]);
  rest(MINUTE_MS);
  assert.equal(await login('right'), 200);
  const shown = {
    user_lockout_counter_reset_duration: 0,
    user_lockout_disable: false,
    user_lockout_duration: 60,
    user_lockout_threshold: 2,
  };
  assert.deepEqual((await ask('read', 'sys/auth/userpass')).data.config.user_lockout_config, shown);
  const { data } = await ask('read', 'sys/auth/userpass/tune');
  assert.deepEqual({ ...data, ...shown }, data);
  for (const [config, text, path] of [
    [{ lockout_threshold: 'x' }, /^unable to parse user lockout threshold/],
    [{ lockout_duration: 'x' }, /^unable to parse user lockout_duration/],
    [{ lockout_disable: 'x' }, /^unable to convert given user lockout config information/],
    [{ lockout_threshold: 1 }, /for auth type "token" not allowed$/, 'token'],
  ] as const) {
    const answer = await tune(config, path);
    assert.equal(answer.status, 400);
    assert.match(answer.errors[0], text);
  }
  await tune({ lockout_disable: true });
  assert.deepEqual(await fail(4), [400, 400, 400, 400]);
});

test('mount settings default to the configuration, and the environment overrides both', () => {
  const mount = (userLockout = {}) => ({ type: 'userpass', config: { userLockout } }) as never;
  const stanzas = { all: { threshold: 9, durationMs: 1 }, userpass: { threshold: 3, disabled: true } };
  const configured = { stanzas, disabled: undefined };
  const settings = { threshold: 3, durationMs: 1, counterResetMs: 900_000, disabled: true };
  assert.deepEqual(lockoutSettings(mount(), configured), settings);
  assert.equal(lockoutSettings(mount({ threshold: 7 }), configured).threshold, 7);
  assert.equal(lockoutSettings(mount({ disabled: true }), { stanzas, disabled: false }).disabled, false);
  assert.equal(lockoutSettings(mount(), { stanzas: {}, disabled: true }).disabled, true);
  assert.equal(lockoutSettings(mount()).threshold, 5);
});

test('a role is locked out after wrong secret ids, under its role id; unknown role ids count for nothing', async () => {
  const { ask, locked } = await world();
  await ask('update', 'auth/approle/role/app', { role_id: 'App' });
  const { secret_id } = (await ask('update', 'auth/approle/role/app/secret-id')).data;
  const login = async (role_id: string, id: string) =>
    (await ask('update', 'auth/approle/login', { role_id, secret_id: id })).status;
  for (let i = 0; i < 6; i++) assert.equal(await login('none', 'x'), 400);
  for (let i = 0; i < 5; i++) assert.equal(await login('App', 'x'), 400);
  assert.equal(await login('App', secret_id), 403);
  assert.deepEqual((await locked()).by_namespace[0].mount_accessors[0].alias_identifiers, ['App']);
});

test('the number of tracked names is bounded', async () => {
  const env = testEnv();
  const lockout = createLockout(env);
  const store = mapStore();
  const settings = { threshold: 2, durationMs: MINUTE_MS, counterResetMs: MINUTE_MS, disabled: false };
  const attempt = (user: string) => ({ accessor: 'a', user, settings });
  const isLocked = (user: string) => store.read((tx) => lockout.isLocked(tx, attempt(user)));
  for (const user of ['first', 'first']) await lockout.failed(store, attempt(user), false);
  assert.equal(await isLocked('first'), true);
  for (let i = 0; i < LOCKOUT_NAMES_MAX; i++) await lockout.failed(store, attempt(`${i}`), false);
  assert.equal(await isLocked('first'), false);
});

test('invented names do not make the node forget the failures of a real user', async () => {
  const lockout = createLockout(testEnv());
  const store = mapStore();
  const settings = { threshold: 2, durationMs: MINUTE_MS, counterResetMs: MINUTE_MS, disabled: false };
  const attempt = (user: string) => ({ accessor: 'a', user, settings });
  await lockout.failed(store, attempt('ann'), true);
  for (let i = 0; i < 2 * LOCKOUT_NAMES_MAX; i++) await lockout.failed(store, attempt(`${i}`), false);
  await lockout.failed(store, attempt('ann'), true);
  assert.equal(await store.read((tx) => lockout.isLocked(tx, attempt('ann'))), true);
});
