/** Tests the membership of a replication set: activation tokens, revocation, a change of primary, and leaving. */
import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { PUBLIC_KEY_KEY } from '../dr/rows.ts';
import { loadKeyPair } from '../link/enroll/public-key.ts';
import { activate, addSecondary, alone, follow, pairInSync, promote, redirect } from '../testing/pair.ts';
import { refused } from '../testing/refused.ts';
import { CONNECT } from '../testing/world.ts';

test('the id of the set survives a promotion and ends with disable', async () => {
  const { a, b } = await pairInSync();
  const set = (await a.status())['cluster_id'];
  assert.equal((await b.status())['cluster_id'], set);
  await a.halt();
  await promote(b);
  assert.equal((await b.status())['cluster_id'], set);
  await b.command((replication) => replication.disable());
  assert.deepEqual(await b.status(), { mode: 'disabled' });
  await b.command((replication) => replication.enablePrimary({ primaryClusterAddr: '' }));
  assert.notEqual((await b.status())['cluster_id'], set);
});

test('revoking cuts the link immediately and permanently', async () => {
  const { world, a, b } = await pairInSync();
  const c = await addSecondary(a, 'c');
  await a.command((replication) => replication.revokeSecondary({ id: 'b' }));
  await a.write('after', 'x');
  await world.until('b is refused', async () => String((await b.status())['last_error']).includes('revoked'));
  await world.until('c has it', () => c.inSync(a));
  assert.equal(await b.read('after'), undefined);
  const status = await a.status();
  assert.deepEqual(status['known_secondaries'], ['c']);
  assert.equal((await b.status())['connection_state'], 'transient_failure');
  await assert.rejects(
    a.command((replication) => replication.revokeSecondary({ id: 'b' })),
    refused(400, /no secondary with id "b"/),
  );
});

test('a secondary that dials again while it is being revoked is cut as well', async () => {
  const { world, a, b } = await pairInSync();
  const transact = a.barrier.transact.bind(a.barrier);
  const streams = async () => (await b.status())['state'] === 'stream-wals';
  const afterItDialled = async (work: Parameters<typeof transact>[0]) => {
    world.network.reset(a.address, b.address);
    await world.until('b has lost a', async () => !(await streams()));
    await world.until('b streams again', streams);
    return transact(work);
  };
  mock.method(a.barrier, 'transact', afterItDialled, { times: 1 });
  await a.command((replication) => replication.revokeSecondary({ id: 'b' }));
  await a.write('after', 'x');
  await world.until('b is refused', async () => String((await b.status())['last_error']).includes('revoked'));
  assert.equal(await b.read('after'), undefined);
});

test('an activation token works once, for one cluster, until it expires', async () => {
  const { world, a } = await alone();
  const b = await world.cluster('b');
  const c = await world.cluster('c');
  await a.command((replication) => replication.enablePrimary({ primaryClusterAddr: '' }));
  const token = await a.token('b');
  const copy = world.wrapped.get(token);
  assert.ok(copy);
  await assert.rejects(a.token('b'), refused(400, /already exists/));
  await activate(b, token);
  await assert.rejects(activate(c, token), refused(400, /status code is 400, message is "400 Bad Request"/));
  world.wrapped.set('h.e30.x', copy);
  await assert.rejects(
    c.command((replication) =>
      replication.enableSecondary({ ...CONNECT, token: 'h.e30.x', primaryApiAddr: 'https://a' }),
    ),
    refused(400, /already used/),
  );
  assert.equal(c.replication.drMode(), 'disabled');
  const late = await a.token('late', 1000);
  await world.env.clock.advance(2000);
  await assert.rejects(activate(c, late), refused(400, /expired/));
  await assert.rejects(activate(c, 'h.e30.x'), refused(400, /carries no API address/));
  await c.write('still', 'mine');
  assert.equal(await c.read('still'), 'mine');
});

test('the public-key form needs no API call and only the holder of the key can use it', async () => {
  const { world, a } = await alone();
  const b = await world.cluster('b');
  const c = await world.cluster('c');
  await a.command((replication) => replication.enablePrimary({ primaryClusterAddr: '' }));
  const { data } = await b.command((replication) => replication.generatePublicKey());
  const key = String(data?.['secondary_public_key']);
  const answer = await a.barrier.transact((tx) =>
    a.replication.secondaryToken(tx, { id: 'b', ttlMs: 60_000, secondaryPublicKey: key }),
  );
  assert.equal(answer.wrap, undefined);
  const token = String(answer.data?.['token']);
  await c.command((replication) => replication.generatePublicKey());
  await assert.rejects(activate(c, token), refused(400, /does not hold/));
  await activate(b, token);
  await world.until('b is in sync', () => b.inSync(a));
});

test('update-primary refuses a token of another set unless told to replace everything', async () => {
  const { world, a, b } = await pairInSync();
  const other = await world.cluster('other');
  await other.write('of-other', 'x');
  await other.command((replication) => replication.enablePrimary({ primaryClusterAddr: '' }));
  const token = await other.token('b');
  const options = { ...CONNECT, token, updatePrimaryAddrs: undefined, force: false };
  await assert.rejects(
    b.command((replication) => replication.updatePrimary(options)),
    refused(400, /another replication set/),
  );
  assert.equal(await b.read('seed/1'), 'value 1');
  await world.until('b still streams', () => b.inSync(a));
  await other.command((replication) => replication.revokeSecondary({ id: 'b' }));
  const again = await other.token('b');
  await b.command((replication) => replication.updatePrimary({ ...options, token: again, force: true }));
  await world.until('b is in sync with other', () => b.inSync(other));
  assert.equal(await b.read('of-other'), 'x');
  assert.equal(await b.read('seed/1'), undefined);
});

test('update-primary by address and with an empty token', async () => {
  const { world, a, b } = await pairInSync();
  await assert.rejects(redirect(b, {}), refused(400, /exactly one/));
  await assert.rejects(
    redirect(b, { updatePrimaryAddrs: ['nowhere.test:8201'] }),
    refused(400, /none of the given addresses/),
  );
  await redirect(b, { updatePrimaryAddrs: ['nowhere.test:8201', 'https://a.test:8201'] });
  await world.until('b is in sync', () => b.inSync(a));
  await redirect(b, { token: '' });
  const status = await b.status();
  assert.equal(status['state'], 'idle');
  assert.equal(status['role'], 'idle');
  assert.equal('secondary_id' in status, false);
  await assert.rejects(
    redirect(b, { updatePrimaryAddrs: ['a.test:8201'] }),
    refused(400, /no primary whose address/),
  );
  await follow(a, b, 'b2');
});

test('a secondary that forgets its primary keeps the key for which a token was generated', async () => {
  const { world, a, b } = await pairInSync();
  const { data } = await b.command((replication) => replication.generatePublicKey());
  const wish = { id: 'b2', ttlMs: 60_000, secondaryPublicKey: String(data?.['secondary_public_key']) };
  const answer = await a.barrier.transact((tx) => a.replication.secondaryToken(tx, wish));
  const order = (token: string) => redirect(b, { token });
  await order('');
  await order(String(answer.data?.['token']));
  await world.until('b is in sync', () => b.inSync(a));
  assert.equal((await b.status())['secondary_id'], 'b2');
  assert.equal(
    await b.barrier.read((tx) => loadKeyPair(tx, PUBLIC_KEY_KEY)),
    undefined,
    'it has served its purpose',
  );
});

test('a disabled secondary becomes a standalone cluster that its old primary does not disturb', async () => {
  const { a, b } = await pairInSync();
  await b.command((replication) => replication.disable());
  assert.deepEqual(await b.status(), { mode: 'disabled' });
  await b.write('own', 'way');
  await a.write('other', 'way');
  assert.equal(await b.read('other'), undefined);
  assert.equal(b.ledger.epochs().at(-1)?.counter, 2, 'a new writer has an epoch of its own');
});

test('of two clones of one secondary only one is admitted at a time', async () => {
  const { world, a, b } = await pairInSync();
  const clone = await world.again('b', b.disk.clone(), a.rootKey, 'b2');
  await world.until('the clone is refused', async () =>
    String((await clone.status())['last_error']).includes('another process'),
  );
  await a.write('more', 'x');
  await world.until('b goes on', () => b.inSync(a));
  await b.crash();
  await world.until('the clone takes over', () => clone.inSync(a));
});
