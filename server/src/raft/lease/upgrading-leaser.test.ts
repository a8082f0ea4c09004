import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Timers } from '@holdfast/core/base/env';
import { LEASE_MS, RAFT_LEASE_MS } from '@holdfast/core/base/limits';
import { seededEntropy } from '@holdfast/core/base/testing/env';
import { QuorumLeaser } from '@holdfast/core/cluster/lease/quorum/leaser';
import { withPrefix } from '../../storage/etcd/api.ts';
import { etcdLeaser } from '../../storage/etcd/leaser.ts';
import { EtcdWorld, HEALTHY, NO_ANSWER } from '../../storage/etcd/testing/world.ts';
import { encodeWriterRow, INITIAL_WRITER_ROW, MalformedWriterRow } from '../../storage/writer-row.ts';
import { WRITER_KEY } from '../log/keys.ts';
import { leaseRecord } from './record.ts';
import { UpgradingLeaser } from './upgrading-leaser.ts';

const info = (id: string) => ({ id, hostname: id, apiAddress: '', clusterAddress: '', version: '' });

/** Two nodes of this version, and the leaser of version 0.2.0. */
async function cluster() {
  const world = new EtcdWorld();
  const { clock } = world;
  const timers: Timers = {
    sleep: (ms, signal) =>
      new Promise((resolve, reject) => {
        world.after(ms, resolve);
        signal?.addEventListener('abort', () => reject(signal.reason));
      }),
  };
  const quorums = new Map<string, QuorumLeaser>();
  const node = (self: string, other: string) => {
    const client = world.client();
    const quorum = new QuorumLeaser({
      env: { clock, timers, entropy: seededEntropy(self) },
      record: leaseRecord(client),
      network: {
        self,
        configuration: () => ({ generation: 0, voters: ['a', 'b', 'old'], others: [other] }),
        ask: async (to, question) => quorums.get(to)?.answer(self, question) ?? assert.fail(),
      },
    });
    quorums.set(self, quorum);
    return new UpgradingLeaser(client, etcdLeaser(client, { clock }), quorum);
  };
  const client = world.client();
  const setWriter = (value: Buffer) =>
    world.run(client.txn({ success: [{ put: { key: WRITER_KEY, value } }] }));
  await setWriter(encodeWriterRow(INITIAL_WRITER_ROW));
  return {
    world,
    a: node('a', 'b'),
    b: node('b', 'a'),
    old: etcdLeaser(client, { clock }),
    setWriter,
    raiseFormat: () => setWriter(encodeWriterRow({ ...INITIAL_WRITER_ROW, log: { oldest: 1, last: 0 } })),
    keys: async () =>
      (await world.run(client.range(withPrefix('holdfast/')))).kvs.map(({ key }) =>
        Buffer.from(key).toString(),
      ),
  };
}

test('until the format changes, both versions see the same lease and heartbeats', async () => {
  const { world, a, old } = await cluster();
  const held = await world.run(old.acquire(info('old')));
  assert.equal(await world.run(a.acquire(info('a'))), undefined);
  assert.equal((await world.run(a.holder()))?.id, 'old');
  await world.run(held?.release() ?? assert.fail());
  assert.ok(await world.run(a.acquire(info('a'))));
  assert.equal(await world.run(old.acquire(info('old'))), undefined);
  await world.run(a.echo(info('a')));
  assert.deepEqual(await world.run(old.members()), [{ ...info('a'), active: true, lastEchoAgoMs: 0 }]);
});

test('the holder keeps its lease through the change of format, and then needs no etcd', async () => {
  const { world, a, b, raiseFormat, keys } = await cluster();
  const lease = (await world.run(a.acquire(info('a')))) ?? assert.fail();
  await world.run(Promise.all([a.echo(info('a')), b.echo(info('b'))]));
  await raiseFormat();
  assert.equal(await world.run(b.acquire(info('b'))), undefined);
  assert.equal(await world.run(lease.renew()), true);
  assert.deepEqual(await keys(), ['holdfast/leader', 'holdfast/writer']);
  world.behavior = () => NO_ANSWER;
  await world.pass(RAFT_LEASE_MS);
  assert.equal(await world.run(lease.renew()), true);
  assert.equal((await b.holder())?.id, 'a');
  assert.deepEqual(
    (await a.members()).map(({ id }) => id),
    ['a', 'b'],
  );
});

test('a holder that was paused during the change of format loses its lease', async () => {
  const { world, a, b, raiseFormat } = await cluster();
  const lease = (await world.run(a.acquire(info('a')))) ?? assert.fail();
  await raiseFormat();
  await world.run(b.holder());
  await world.pass(LEASE_MS);
  await world.run((await world.run(b.acquire(info('b'))))?.release() ?? assert.fail());
  assert.equal(await world.run(lease.renew()), false);
});

test('a node whose member still shows the old format does not lead beside the holder', async () => {
  const { world, a, b, raiseFormat } = await cluster();
  const before = ((await raiseFormat()).header?.revision ?? 0) - 1;
  assert.ok(await world.run(a.acquire(info('a'))));
  world.behavior = ({ answer }) => {
    world.behavior = HEALTHY;
    return answer(before);
  };
  assert.equal(await world.run(b.acquire(info('b'))), undefined);
});

test('overlapping renewals during the change of format keep the lease', async () => {
  const { world, a, raiseFormat } = await cluster();
  const lease = (await world.run(a.acquire(info('a')))) ?? assert.fail();
  await raiseFormat();
  assert.deepEqual(await world.run(Promise.all([lease.renew(), lease.renew()])), [true, true]);
  assert.equal((await a.holder())?.id, 'a');
  assert.equal(await world.run(a.acquire(info('a')).then(() => lease.renew())), false, 'the leaser knows it');
});

test('a node that reads a damaged format does not lead beside the holder', async () => {
  const { world, a, b, raiseFormat, setWriter } = await cluster();
  await raiseFormat();
  assert.ok(await world.run(a.acquire(info('a'))));
  await setWriter(Buffer.from('{"fornat":2,'));
  await assert.rejects(world.run(b.acquire(info('b'))), MalformedWriterRow);
});
