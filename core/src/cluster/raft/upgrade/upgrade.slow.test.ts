import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../base/bytes.ts';
import { testEnv } from '../../../base/testing/env.ts';
import type { Json } from '../../../model/logical/request.ts';
import { MemoryNetwork } from '../../../replication/testing/memory-network.ts';
import { MemoryDisk, memoryEngine } from '../../../storage/engine/memory.ts';
import { VolumeDisk } from '../../../storage/engine/testing/memory-volume.ts';
import { copyStorage } from '../../../storage/ledger/copy/migration.ts';
import { openFolderEngine } from '../../../storage/ledger/folder/testing/store.ts';
import { followLedger } from '../../../storage/ledger/open.ts';
import { readSealEntries } from '../../../storage/seal/seal-entries.ts';
import { sealsOf, TestKeyService } from '../../../storage/seal/testing/key-service.ts';
import { addressOf, errorsOf, logOf, RaftNodes, type RaftNodesOptions } from '../../../testing/raft-nodes.ts';
import type { Node } from '../../../testing/several-nodes.ts';
import { candidate } from '../../testing/memory-raft.ts';
import { EmbeddedStore } from '../embedded-store.ts';
import { currentRows } from './frozen-rows.ts';

/** A cluster with the files of 0.2.0. Its registry says that the last node still runs that version. */
class OldCluster extends RaftNodes {
  readonly rows = new MemoryDisk();
  readonly engine = memoryEngine('raft', this.rows);

  static of(...names: readonly string[]): Promise<OldCluster> {
    return OldCluster.started(new OldCluster(), names);
  }

  static async started(raft: OldCluster, names: readonly string[]): Promise<OldCluster> {
    const { env } = raft;
    const seals = sealsOf(new TestKeyService(env).wrapper());
    raft.machine('lone').seals = seals;
    const lone = await raft.startLone('lone');
    await raft.write(lone, 'cubbyhole/first', { value: 'kept' });
    const entries = await readSealEntries(ledgerOf(lone));
    assert.ok(entries);
    raft.kill(lone);
    const source = await openFolderEngine(raft.machine('lone').disk.crashed(), env);
    await copyStorage(source, raft.engine, { crypto: env.crypto, aheadMax: 1, progress: () => undefined });
    const member = raft.newConsensus(
      names.map((id) => candidate(id, { version: id === names.at(-1) ? '0.2.0' : '0.3.0' })),
    );
    member.rows = { disk: raft.rows, isRaised: false };
    for (const name of names) {
      const disk = new VolumeDisk();
      await (await EmbeddedStore.open(env, await openFolderEngine(disk, env))).becomeMemberWithoutData(
        entries,
      );
      Object.assign(raft.machine(name), { seals, member, disk });
      await raft.start(name);
      await raft.until(
        'it serves',
        () => raft.active() !== undefined && raft.node(name).vault.core.raft !== undefined,
      );
    }
    return raft;
  }

  node(name: string): Node {
    return this.nodes.find((node) => node.name === name) ?? assert.fail(name);
  }

  upgrade(name: string): void {
    this.machine(name).member?.raft.update(name, { version: '0.3.0' });
  }

  async untilWarning(pattern: RegExp): Promise<void> {
    await this.until(String(pattern), () => pattern.test(statusOf(this.node('a')) ?? ''));
    assert.match(
      String((await this.read(this.node('a'), 'sys/storage/raft/configuration')).json['warnings']),
      pattern,
    );
  }

  async isConverted(): Promise<boolean> {
    const isDone = (node: Node) => node.vault.core.raft !== undefined && statusOf(node) === undefined;
    return this.nodes.every(isDone) && (await this.engine.range({ from: 'a', limit: 2 })).length === 1;
  }

  /** Every node must have the same entries, those of own/ included, and the same WAL. */
  async assertConverted(why?: string): Promise<void> {
    await this.until(`it is converted ${why}`, () => this.isConverted());
    for (const node of this.nodes)
      assert.deepEqual((await this.read(node, 'cubbyhole/first')).json['data'], { value: 'kept' }, why);
    const contentOf = async (node: Node) => {
      const ledger = ledgerOf(node);
      const own = await ledger.begin().range({ from: 'own/', to: 'own0', limit: 100 });
      const wal = (await ledger.read(ledger.oldest(), 1e7)).map(({ hash }) => hash);
      assert.ok(own.length > 0 && wal.length > 0, why);
      assert.deepEqual((await ledger.verify()).corrupted, [], why);
      return JSON.stringify([ledger.head().root, own.map(({ key, value }) => [key, [...value]]), wal]);
    };
    await this.until(
      'all are equal',
      async () => new Set(await this.settle(Promise.all(this.nodes.map(contentOf)))).size === 1,
    );
  }
}

const ledgerOf = ({ vault }: Node) => vault.core.barrier.ledger;
const statusOf = ({ vault }: Node) => vault.core.raftLifecycle?.upgradeStatus();
const copiesOf = (raft: RaftNodes, name: string) =>
  raft.machine(name).member?.members.handles.get(name)?.copySources.length;

async function writeOwn(raft: OldCluster, put: string, deleted: string): Promise<void> {
  const ledger = ledgerOf(raft.node('a'));
  const tx = ledger.begin();
  tx.put(put, utf8('value'));
  tx.delete(deleted);
  await raft.settle(ledger.commit(tx));
}

test('a cluster converts once its last node is upgraded, and clients see no error', async () => {
  const raft = await OldCluster.of('a', 'b', 'c');
  await raft.untilWarning(/node "c" runs an earlier version/);
  Object.assign(raft.machine('d'), { seals: raft.machine('a').seals, hasFreeSpace: false });
  await raft.startJoined('d', raft.node('a'));
  await writeOwn(raft, 'own/gone', 'own/none');
  for (const { key } of await raft.engine.range({ from: 'g/1/index/', to: 'g/1/index0', limit: 3 }))
    raft.rows.rows.delete(key);
  let [written, isWriting] = [0, true];
  const writers = ['a', 'b'].map(async (name) => {
    for (; isWriting; await raft.env.timers.sleep(150)) {
      const path = `cubbyhole/${written++}`;
      assert.equal((await raft.call(raft.node(name), 'update', path, { path })).status, 204);
      assert.deepEqual((await raft.call(raft.node('c'), 'read', path)).json['data'], { path });
    }
  });
  raft.upgrade('c');
  await raft.untilWarning(/0: node "d": its disk has no room/);
  await writeOwn(raft, 'own/late', 'own/gone');
  raft.machine('d').hasFreeSpace = true;
  await raft.until('it is converted', () => raft.isConverted());
  isWriting = false;
  await raft.settle(Promise.all(writers));
  await raft.assertConverted();
  assert.equal(raft.active()?.name, 'a');
  const tx = ledgerOf(raft.node('b')).begin();
  assert.deepEqual([(await tx.get('own/late'))?.length, await tx.get('own/gone')], [5, undefined]);
  assert.deepEqual(
    raft.nodes.map(({ name }) => copiesOf(raft, name)),
    [0, 0, 0, 0],
  );
  for (const node of raft.nodes) assert.deepEqual(logOf(node, /^error/), []);
  await assert.rejects(followLedger(raft.engine, raft.env), /format 4 .* this version cannot read/);
  await raft.close();
});

for (const side of ['primary', 'secondary']) {
  test(`the conversion of a DR ${side} waits for a running switchover`, async () => {
    const env = testEnv();
    const network = new MemoryNetwork(env.timers);
    const options: RaftNodesOptions = {
      network: (address) => network.at(address),
      unwrapAtPrimary: async ({ token }) =>
        (await from.call(primary, 'update', 'sys/wrapping/unwrap', {}, token)).json['data'] as Json,
    };
    const old = await OldCluster.started(new OldCluster(env, options), ['a', 'b', 'c']);
    const other = new RaftNodes(env, options);
    const sites = [
      [old, old.node('a')],
      [other, await other.startLone('x')],
    ] as const;
    const [[from, primary], [to, secondary]] = side === 'primary' ? sites : [sites[1], sites[0]];
    const dr = 'sys/replication/dr';
    await from.write(primary, 'sys/policy/dr', { policy: `path "${dr}/*" { capabilities = ["update"] }` });
    const batch = await from.write(primary, 'auth/token/create-orphan', { type: 'batch', policies: ['dr'] });
    await from.write(primary, `${dr}/primary/enable`);
    const { json } = await from.write(primary, `${dr}/primary/secondary-token`, { id: 'second' });
    await to.write(secondary, `${dr}/secondary/enable`, {
      token: (json['wrap_info'] as Json)['token'],
      primary_api_addr: addressOf(primary.name),
    });
    await old.settle(env.timers.sleep(10_000));

    // The last node is upgraded when the primary calls back, and the link then stalls for longer than the copy takes.
    const link = ['a.test:8201', 'x.test:8201'] as const;
    network.onFrame = (_frame, dialler) => {
      if (!dialler.startsWith(`${primary.name}.`)) return;
      network.onFrame = undefined;
      old.upgrade('c');
      network.hold(...link);
      void env.timers.sleep(4500).then(() => network.release(...link));
    };
    const switched = await to.write(secondary, `${dr}/switchover`, {
      dr_operation_token: (batch.json['auth'] as Json)['client_token'],
    });
    assert.equal(switched.status, 200, JSON.stringify(switched.json));
    await old.until('it is converted', () => old.isConverted());
    await old.close();
    await other.close();
  });
}

test('a crash of all nodes at any step loses nothing', async () => {
  const steps: string[] = [];
  for (let crashAt = 1; steps.length === crashAt - 1; crashAt++) {
    const raft = await OldCluster.of('a', 'b');
    let count = 0;
    const onStep = (step: string) => {
      if (++count !== crashAt) return;
      steps.push(step);
      for (const node of [...raft.nodes]) raft.kill(node);
    };
    for (const name of ['a', 'b']) raft.machine(name).onStep = onStep;
    raft.upgrade('b');
    await raft.until('it crashes or ends', async () => count >= crashAt || raft.isConverted());
    for (const name of ['b', 'a']) raft.machine(name).onStep = () => undefined;
    if (count >= crashAt) for (const name of ['b', 'a']) await raft.start(name);
    await raft.assertConverted(`at step ${crashAt}, ${steps.at(-1)}`);
    await raft.close();
  }
  assert.ok(steps.includes('after beginning the log') && steps.includes('after deleting rows'), steps.join());
});

test('a dead node blocks the conversion until it is upgraded, and later takes a copy of rows that are being deleted', async () => {
  const raft = await OldCluster.of('a', 'b', 'c');
  raft.kill(raft.node('c'));
  await raft.untilWarning(/node "c" last ran an earlier version and does not respond/);
  await raft.until(
    'it is logged',
    () => logOf(raft.node('a'), /conversion .* is waiting.*remove-peer/).length > 0,
  );
  const deletion = Promise.withResolvers<void>();
  raft.machine('a').onStep = (step) => (step === 'after deleting rows' ? deletion.promise : undefined);
  raft.upgrade('c');
  await raft.until('the deletion has begun', async () => (await raft.engine.get('g/1/head')) === undefined);
  const c = await raft.start('c');
  await raft.until('it has the data', () => c.vault.core.raft !== undefined);
  assert.equal(copiesOf(raft, 'c'), 1);
  deletion.resolve();
  await raft.assertConverted();
  await raft.close();
});

test('an active node with damaged rows leaves the conversion to the others, and takes a copy', async () => {
  const raft = await OldCluster.of('a', 'b', 'c');
  raft.machine('a').scanned = (page) =>
    page.map((row) => (row.key.endsWith('/first') ? { ...row, value: utf8('x') } : row));
  raft.upgrade('c');
  await raft.untilWarning(/node "a": its data does not match/);
  await raft.until(
    'it has a copy',
    () => raft.machine('a').member?.members.handles.get('a')?.service?.status()?.state === 'complete',
  );
  await raft.assertConverted();
  assert.equal(copiesOf(raft, 'a'), 1);
  await raft.close();
});

test('version 0.2.0 may join until the conversion', async () => {
  const raft = await OldCluster.of('a');
  raft.intercept = (request, send) =>
    send(request.path.endsWith('answer') ? { ...request, body: { ...request.body, features: [] } } : request);
  for (const name of ['b', 'c']) raft.machine(name).seals = raft.machine('a').seals;
  await raft.startJoined('b', raft.node('a'));
  raft.upgrade('a');
  await raft.assertConverted();
  assert.match(
    errorsOf(await raft.join(await raft.start('c'), raft.node('a'))),
    /raft-format-4\): upgrade it/,
  );
  await raft.close();
});

test('a repair holds the conversion up, and copies begin again after a swap', async () => {
  const raft = await OldCluster.of('a', 'b', 'c');
  raft.machine('c').hasFreeSpace = false;
  raft.upgrade('c');
  await raft.untilWarning(/0: node "c": its disk/);
  const ledger = ledgerOf(raft.node('a'));
  const head = ledger.head();
  await raft.settle(ledger.beginRepair());
  await raft.until('it waits', () => /"b": a Merkle sync/.test(statusOf(raft.node('a')) ?? ''));
  await raft.settle(ledger.settle(head));
  const swap = async () => {
    const staged = await ledger.stage();
    await staged.beginRepair();
    for (const after of ['', 'local0']) await staged.patch(await ledger.scan(after, 1e7));
    await staged.settle(ledger.head());
    const tx = staged.begin();
    for (const { key, value } of await ledger.begin().range({ from: 'own/', to: 'own0', limit: 100 }))
      tx.put(key, value);
    await staged.commit(tx);
    await ledger.adopt(staged);
  };
  await raft.untilWarning(/0: node "c": its disk/);
  await raft.settle(swap());
  await raft.write(raft.node('a'), 'cubbyhole/second', { value: 'kept' });
  raft.machine('c').hasFreeSpace = true;
  await raft.assertConverted();
  assert.equal((await raft.read(raft.node('b'), 'cubbyhole/second')).status, 200);
  await raft.close();
});

test('the standby nodes finish without an unseal when the active node dies after freezing the rows', async () => {
  const raft = await OldCluster.of('a', 'b', 'c');
  raft.machine('a').onStep = async () => {
    if ((await currentRows(raft.env, raft.engine)).isFrozen) raft.kill(raft.node('a'));
  };
  raft.upgrade('c');
  await raft.assertConverted();
  assert.deepEqual(
    raft.nodes.map((node) => logOf(node, /vault is unsealed/).length),
    [1, 1],
  );
  await raft.close();
});

test('nodes without free space after the freeze keep the frozen rows, and finish when there is space', async () => {
  const raft = await OldCluster.of('a', 'b');
  raft.machine('a').onStep = async () => {
    if ((await currentRows(raft.env, raft.engine)).isFrozen)
      for (const node of [...raft.nodes]) raft.kill(node);
  };
  raft.upgrade('b');
  await raft.until('all have crashed', () => raft.nodes.length === 0);
  for (const name of ['a', 'b']) {
    Object.assign(raft.machine(name), { hasFreeSpace: false, onStep: () => undefined });
    await raft.start(name);
  }
  await raft.pass(11_000);
  assert.equal(logOf(raft.node('b'), /could not finish the conversion.*no space left/).length, 1);
  raft.machine('a').hasFreeSpace = true;
  await raft.assertConverted();
  assert.deepEqual([copiesOf(raft, 'a'), copiesOf(raft, 'b')], [0, 1]);
  await raft.close();
});

test('an active node that is slow to finish its conversion leaves the lease to the others', async () => {
  const raft = await OldCluster.of('a', 'b', 'c');
  const stall = Promise.withResolvers<void>();
  raft.machine('a').onStep = (step) => (step === 'after beginning the log' ? stall.promise : undefined);
  raft.upgrade('c');
  await raft.until('another node is active', () => /b|c/.test(raft.active()?.name ?? ''));
  assert.equal((await raft.write(raft.node('b'), 'cubbyhole/second', { value: 'kept' })).status, 204);
  stall.resolve();
  await raft.assertConverted();
  await raft.close();
});

test('the removal of a dead node of 0.2.0 starts the conversion, and a node joins between its steps', async () => {
  const raft = await OldCluster.of('a', 'b', 'c');
  const deletion = Promise.withResolvers<void>();
  raft.machine('a').onStep = (step) => (step === 'after deleting rows' ? deletion.promise : undefined);
  raft.kill(raft.node('c'));
  await raft.write(raft.node('a'), 'sys/storage/raft/remove-peer', { server_id: 'c' });
  await raft.until('the deletion has begun', async () => (await raft.engine.get('g/1/head')) === undefined);
  raft.machine('d').seals = raft.machine('a').seals;
  await raft.startJoined('d', raft.node('a'));
  deletion.resolve();
  await raft.assertConverted();
  assert.equal(copiesOf(raft, 'd'), 1);
  await raft.close();
});
