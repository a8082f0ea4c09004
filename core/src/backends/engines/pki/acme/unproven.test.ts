/** The count of one shard. unproven.slow.test.ts floods a whole mount. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testEnv } from '../../../../base/testing/env.ts';
import { mapStore } from '../../../../storage/engine/testing/map-store.ts';
import { type Account, getAccount, ORDER_MS, type Order, putAccount, putOrder } from './records.ts';
import { countNewAccount, countOrder, markProven, recountAccount } from './unproven.ts';

const RATE_LIMITED = { status: 429, body: { type: 'urn:ietf:params:acme:error:rateLimited' } };

const accountOf = (name: string | number): Account => ({
  ...{ id: `00${name}`, directory: 'acme/', jwk: { kty: 'OKP' }, thumbprint: `${name}` },
  ...{ status: 'valid', contact: [], externalId: undefined, activeTime: 0 },
});

const orderOf = ({ id }: Account, shard = '00'): Order => ({
  id: `${shard}order`,
  accountId: id,
  expireTime: 0,
  authorizations: [{ identifier: { type: 'dns', value: 'a.example.com' }, token: 't', status: 'pending' }],
});

function shard() {
  const [env, store] = [testEnv(), mapStore()];
  const from = (remoteAddress = '2001:db8::1') => ({ external: { env }, remoteAddress });
  const register = (name: string | number, address?: string) =>
    store.transact(async (view) => {
      await countNewAccount(view, from(address), accountOf(name));
      putAccount(view, accountOf(name));
    });
  async function fill(): Promise<void> {
    for (let i = 0; i < 128; i++) await register(i);
  }
  const exists = async (name: string | number) =>
    (await store.read((view) => getAccount(view, accountOf(name).id))) !== undefined;
  return { env, store, from, register, fill, exists };
}

test('one network gets half of the room, cannot grow its accounts beyond it, and regains it by a validation', async () => {
  const { store, from, register, fill } = shard();
  await fill();
  await assert.rejects(register('more', '2001:db8::2'), RATE_LIMITED);
  const grown = { ...accountOf(0), contact: ['c'.repeat(5000)] };
  await assert.rejects(
    store.transact((view) => recountAccount(view, from(), grown)),
    RATE_LIMITED,
  );
  await store.transact((view) => markProven(view, accountOf(0), orderOf(accountOf(0))));
  await register('more');
  await register('other', '2001:db8:1::1');
});

test('room is made from idle accounts of the same network, unless they have ordered or have a certificate', async () => {
  const { env, store, from, register, fill, exists } = shard();
  await register('other', '192.0.2.1');
  await fill();
  await store.transact(async (view) =>
    putOrder(view, { ...orderOf(accountOf(0)), issued: { serial: '01', notAfter: 0, issuerId: 'i' } }),
  );
  await env.clock.advance(ORDER_MS);
  await store.transact((view) => countOrder(view, from(), accountOf(1), orderOf(accountOf(1), '01')));
  for (const name of ['a', 'b']) await register(name);
  assert.deepEqual(await Promise.all(['other', 0, 1, 2, 3].map(exists)), [true, true, true, false, true]);
});

test('the orders of an account from an earlier release count, unless it has a certificate', async () => {
  const { store, from, fill } = shard();
  const old = accountOf('old');
  await fill();
  const order = () => store.transact((view) => countOrder(view, from(), old, orderOf(old)));
  await assert.rejects(order(), RATE_LIMITED);
  await store.transact(async (view) =>
    putOrder(view, { ...orderOf(old, '01'), issued: { serial: '01', notAfter: 0, issuerId: 'i' } }),
  );
  await order();
});
