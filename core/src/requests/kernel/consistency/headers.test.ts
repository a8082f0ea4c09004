import assert from 'node:assert/strict';
import { createHmac } from 'node:crypto';
import { test } from 'node:test';
import { Regions } from '../../../testing/regions.ts';
import { type Answer, DR, PERFORMANCE, type Site } from '../../../testing/sites.ts';
import { readIndex, replicatedIndex, writeIndex } from './index-header.ts';

const indexOf = (answer: Answer) => String(answer.headers['x-vault-index']);
const put = async (site: Site, n: number) => indexOf(await site.write('kv/data/a', { data: { n } }));

/** Parses an index as Go's client does. */
function parsed(index: string) {
  const [version, cluster, local = '', replicated = '', mac = ''] = atob(index).split(':');
  assert.deepEqual([version, /^[0-9a-f]{64}$/.test(mac)], ['v1', true]);
  return { cluster, local: BigInt(local), replicated: BigInt(replicated) };
}

function reader(regions: Regions) {
  return async (site: Site, index: string, path = 'kv/data/a') => {
    const answer = await regions.settle(
      site.send('read', path, {}, site.keys.root, undefined, { 'x-vault-index': index }),
    );
    return answer.status === 200 ? answer.at('data.data.n') : `${answer.status} ${answer.text('errors')}`;
  };
}

const MISSING = '412 required index state not present';

test('the largest position fits 64 bits, and every changed character is noticed', () => {
  const mac = (text: string) => createHmac('sha256', 'key').update(text).digest('hex');
  const replicated = replicatedIndex({ setEpoch: 50_000, walEpoch: 50_000, index: 2 ** 40 - 1 });
  assert.equal(replicated, 2n ** 64n - 1n);
  const state = { clusterId: 'c', local: 7n, replicated };
  const plain = atob(writeIndex(state, mac));
  assert.deepEqual(readIndex(btoa(plain), mac), state);
  for (let at = 0; at < plain.length; at++) {
    const changed = plain.slice(0, at) + (plain[at] === '1' ? '2' : '1') + plain.slice(at + 1);
    assert.equal(readIndex(btoa(changed), mac), undefined, changed);
  }
});

test('a secondary waits for the state of an index, and answers 412 while it lacks it', async () => {
  const { regions, a, b } = await Regions.joined();
  const read = reader(regions);
  const first = await put(a, 1);
  assert.equal(await read(b, first), 1);
  assert.equal((await a.read('kv/data/a')).headers['x-vault-index'], undefined);
  assert.equal(parsed(first).cluster, a.vault.core.identity()?.clusterId);

  regions.network.hold(a.address, b.address);
  const second = await put(a, 2);
  assert.ok(
    parsed(second).local > parsed(first).local && parsed(second).replicated > parsed(first).replicated,
  );
  assert.deepEqual([await read(b, first), await read(b, `${first}, ${second}`)], [1, MISSING]);
  assert.equal(await read(b, second, `${PERFORMANCE}/status`), undefined);
  const forged = btoa(atob(second).replace(/.$/, (last) => (last === '0' ? '1' : '0')));
  for (const ignored of [forged, 'not base64', btoa('v1:x:1'), btoa('\xff'), ''])
    assert.equal(await read(b, ignored), 1);

  const waiting = read(b, second);
  regions.network.release(a.address, b.address);
  assert.equal(await waiting, 2);
  const forwarded = parsed(await regions.settle(put(b, 3)));
  assert.equal(
    forwarded.replicated,
    BigInt((await a.read(`${PERFORMANCE}/status`)).text('data.last_performance_wal')),
  );
});

test('an index whose write was lost in a DR failover or a promotion does not give 412 for ever', async () => {
  const { regions, a, b } = await Regions.joined();
  const read = reader(regions);
  const c = await regions.add('c');
  assert.equal((await c.write('cubbyhole/a', { n: 1 })).headers['x-vault-index'], undefined);
  await regions.settle(a.write(`${DR}/primary/enable`));
  await regions.enable(a, c);
  await put(a, 1);
  await regions.inStep(a, b);
  await regions.env.clock.advance(3000);
  await regions.part(a, c);
  regions.network.cut(a.address, b.address);
  let lost = '';
  for (let n = 2; n < 30; n++) lost = await put(a, n);
  await regions.settle(a.vault.close());
  await regions.settle(c.operate('promote'));
  assert.equal(await read(c, lost), 1);
  await regions.inStep(c, b);
  assert.equal(await read(b, lost), 1);
  assert.ok(parsed(await put(c, 1)).replicated > parsed(lost).replicated);

  await regions.inStep(c, b);
  regions.network.cut(c.address, b.address);
  lost = await put(c, 2);
  await regions.settle(c.write(`${PERFORMANCE}/primary/demote`));
  assert.deepEqual([await read(c, lost), await read(b, lost)], [2, MISSING]);
  await regions.settle(b.write(`${PERFORMANCE}/secondary/promote`, { force: true }));
  assert.equal(await read(b, lost), 1);
  regions.network.heal(c.address, b.address);
  await regions.follow(b, c);
  assert.equal(await read(c, lost), 1);
});

test('an index beyond the WAL of the primary, as after a restore, is satisfied by all that the primary has', async () => {
  const { regions, a, b } = await Regions.joined();
  const { replicated } = parsed(await put(a, 1));
  const { barrier, env } = a.vault.core;
  const setId = (await a.read(`${PERFORMANCE}/status`)).text('data.cluster_id');
  const mac = env.crypto.textMac(barrier.setMac(new TextEncoder().encode(`holdfast index header ${setId}`)));
  const beyond = (by: bigint) => writeIndex({ clusterId: 'a', local: 0n, replicated: replicated + by }, mac);
  const read = reader(regions);
  assert.deepEqual([await read(b, beyond(1000n)), await read(b, beyond(2n ** 52n))], [1, MISSING]);
});
