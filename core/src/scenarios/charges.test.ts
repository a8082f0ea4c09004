/** What the pipeline charges a caller for, once it knows the token. */
import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import type { OperationName } from '@holdfast/api';
import { Charge, Charges } from '../base/charge.ts';
import type { Json } from '../model/logical/request.ts';
import { testRequest } from '../model/logical/testing/request.ts';
import { findOwner } from '../requests/kernel/bulkheads/request-charge.ts';
import { stage } from '../testing/stage.ts';

const MIB = 1024 * 1024;
const EVERYTHING = 'path "*" { capabilities = ["create", "read", "update", "list"] }';

/** A node with 8 MiB for requests. No response is ever sent, so each request keeps its charge. */
async function charged() {
  const { vault, env, call } = await stage();
  const charges = new Charges(env.clock, 8 * MIB);
  const send = async (token: string | undefined, operation: OperationName, path: string, body: Json = {}) => {
    const charge = new Charge(charges, '127.0.0.1');
    charge.hold();
    return (await vault.handle(testRequest({ operation, path, body, token, charge }))).status;
  };
  const tokenIn = async (namespace: string): Promise<string> => {
    await call('update', `${namespace}sys/policy/all`, { policy: EVERYTHING });
    const { json } = await call('update', `${namespace}auth/token/create-orphan`, { policies: ['all'] });
    return String(Object(json['auth']).client_token);
  };
  await call('update', 'sys/namespaces/shop');
  for (const namespace of ['', 'shop/']) {
    await call('update', `${namespace}sys/mounts/kv`, { type: 'kv' });
    await call('update', `${namespace}kv/long`, { value: 'x'.repeat(100_000) });
    await call('update', `${namespace}kv/small`, { value: 'x' });
  }
  /** Reads until the share is used up. */
  const exhaust = async (token: string, path: string): Promise<void> => {
    let status = 200;
    for (let n = 0; n < 20 && status === 200; n++) status = await send(token, 'read', path);
    assert.equal(status, 503);
  };
  return { vault, env, call, send, tokenIn, exhaust, [Symbol.asyncDispose]: () => vault.close() };
}

test('the tokens of a namespace share its part of the memory, and leave room for other callers', async () => {
  await using node = await charged();
  await node.exhaust(await node.tokenIn('shop/'), 'shop/kv/long');
  const second = await node.tokenIn('shop/');
  assert.equal(await node.send(second, 'read', 'shop/kv/long'), 503);
  assert.equal(await node.send(second, 'read', 'shop/kv/small'), 200);
  assert.equal(await node.send(await node.tokenIn(''), 'read', 'shop/kv/long'), 200);
});

test('a token gains no share by creating others, and a refusal spends none of their uses', async () => {
  await using node = await charged();
  for (let n = 0; n < 8; n++) await node.exhaust(await node.tokenIn(''), 'kv/long');
  const { json } = await node.call('update', 'auth/token/create-orphan', { policies: ['all'], num_uses: 1 });
  const once = Object(json['auth']).client_token;
  assert.equal(await node.send(once, 'read', 'kv/long'), 503);
  assert.equal(await node.send(once, 'read', 'kv/small'), 200);
  assert.equal(await node.send(await node.tokenIn('shop/'), 'read', 'shop/kv/long'), 200);
});

test('a write whose response has no room changes nothing', async () => {
  await using node = await charged();
  const token = await node.tokenIn('');
  const { json } = await node.call('read', 'kv/long', {}, 60_000);
  const wrapped = { token: Object(json['wrap_info']).token };
  await node.exhaust(token, 'kv/long');
  assert.equal(await node.send(token, 'update', 'sys/wrapping/unwrap', wrapped), 503);
  assert.equal((await node.call('update', 'sys/wrapping/unwrap', wrapped)).status, 200);
});

test('a secret is charged for its values', async () => {
  await using node = await charged();
  const token = await node.tokenIn('');
  await node.call('update', 'kv/wide', { value: Array.from({ length: 14_000 }, () => ({})) });
  assert.equal(await node.send(token, 'read', 'kv/wide'), 413);
});

test('a list is charged for its names while they are read', async () => {
  await using node = await charged();
  for (let n = 0; n < 700; n++) await node.call('update', `kv/many/${n}${'x'.repeat(3900)}`, { value: n });
  const charge = new Charge(new Charges(node.env.clock, 2 * MIB), '127.0.0.1');
  const raised = mock.method(charge, 'raise');
  charge.hold();
  const request = testRequest({ operation: 'list', path: 'kv/many/', token: await node.tokenIn(''), charge });
  assert.equal((await node.vault.handle(request)).status, 413);
  assert.equal(raised.mock.calls.at(-1)?.arguments[0], 'reads');
});

test('only a valid token has an owner before its request is read', async () => {
  await using node = await charged();
  const token = await node.tokenIn('shop/');
  assert.equal((await findOwner(node.vault.core, token, '10.0.0.1'))?.[0], 'shop/');
  await node.call('update', 'shop/auth/token/revoke', { token });
  assert.equal(await findOwner(node.vault.core, token, '10.0.0.1'), undefined);
});

test('a token is not charged for requests from an address to which it is not bound', async () => {
  await using node = await charged();
  await node.call('update', 'auth/token/roles/bound', { token_bound_cidrs: '10.0.0.0/8' });
  const created = await node.call('update', 'auth/token/create/bound', { policies: ['default'] });
  const token: string = Object(created.json['auth']).client_token;
  for (const [remoteAddress, isOwn] of [
    ['10.0.0.1', true],
    ['192.0.2.1', false],
  ] as const) {
    const charge = new Charge(new Charges({ monotonic: () => 0 }, MIB), remoteAddress);
    await node.vault.handle(
      testRequest({ operation: 'read', path: 'auth/token/lookup-self', token, remoteAddress, charge }),
    );
    assert.equal(charge.owner[0] !== 'anonymous', isOwn);
    assert.equal((await findOwner(node.vault.core, token, remoteAddress)) !== undefined, isOwn);
  }
});
