import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8 } from '../../../base/bytes.ts';
import { MemoryDisk, memoryEngine } from '../../../storage/engine/memory.ts';
import { VolumeDisk } from '../../../storage/engine/testing/memory-volume.ts';
import { copyStorage } from '../../../storage/ledger/copy/migration.ts';
import { openFolderEngine } from '../../../storage/ledger/folder/testing/store.ts';
import { followLedger, openLedger } from '../../../storage/ledger/open.ts';
import { readSealEntries } from '../../../storage/seal/seal-entries.ts';
import { sealsOf, TestKeyService } from '../../../storage/seal/testing/key-service.ts';
import { errorsOf, logOf, RaftNodes } from '../../../testing/raft-nodes.ts';
import type { Node } from '../../../testing/several-nodes.ts';
import { candidate } from '../../testing/memory-raft.ts';
import { EmbeddedStore } from '../embedded-store.ts';
import { currentRows } from './frozen-rows.ts';

/** A stopped cluster with the files of 0.2.0. */
class OldCluster extends RaftNodes {
  readonly rows = new MemoryDisk();
  readonly engine = memoryEngine('raft', this.rows);

  static async of(...names: readonly string[]): Promise<OldCluster> {
    const raft = new OldCluster();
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
    const member = raft.newConsensus(names.map((id) => candidate(id)));
    member.rows = { disk: raft.rows, isRaised: false };
    for (const name of names) {
      const disk = new VolumeDisk();
      await (await EmbeddedStore.open(env, await openFolderEngine(disk, env))).becomeMemberWithoutData(
        entries,
      );
      Object.assign(raft.machine(name), { seals, member, disk });
    }
    return raft;
  }

  node(name: string): Node {
    return this.nodes.find((node) => node.name === name) ?? assert.fail(name);
  }

  async startAll(...names: readonly string[]): Promise<void> {
    for (const name of names) await this.start(name);
  }

  /** Kills the node `name` once the rows are frozen. */
  killAfterFreeze(name: string): void {
    this.machine(name).onStep = async () => {
      if ((await currentRows(this.env, this.engine)).isFrozen) this.kill(this.node(name));
    };
  }

  /** Holds the deletion of the rows after its first step, until the returned function is called. */
  holdDeletion(...names: readonly string[]): () => void {
    const deletion = Promise.withResolvers<void>();
    for (const name of names)
      this.machine(name).onStep = (step) => (step === 'after deleting rows' ? deletion.promise : undefined);
    return deletion.resolve;
  }

  untilDeletion(): Promise<unknown> {
    return this.until(
      'the deletion has begun',
      async () => (await this.engine.get('g/1/head')) === undefined,
    );
  }

  async isConverted(): Promise<boolean> {
    const isOpen = (node: Node) => node.vault.core.raft !== undefined;
    return this.nodes.every(isOpen) && (await this.engine.range({ from: 'a', limit: 2 })).length === 1;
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
const copiesOf = (raft: RaftNodes, name: string) =>
  raft.machine(name).member?.members.handles.get(name)?.copySources.length;

test('a cluster converts at its start, whatever its index rows say, and 0.2.0 cannot open it again', async () => {
  const raft = await OldCluster.of('a', 'b', 'c');
  for (const { key } of await raft.engine.range({ from: 'g/1/index/', to: 'g/1/index0', limit: 3 }))
    raft.rows.rows.delete(key);
  await raft.startAll('a', 'b', 'c');
  await raft.assertConverted();
  assert.deepEqual(
    raft.nodes.map(({ name }) => copiesOf(raft, name)),
    [0, 0, 0],
  );
  for (const node of raft.nodes) assert.deepEqual(logOf(node, /^error/), []);
  await assert.rejects(followLedger(raft.engine, raft.env), /format 4 .* this version cannot read/);
  await raft.close();
});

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
    for (const name of ['a', 'b']) raft.machine(name).hasQuorum = false;
    await raft.startAll('a', 'b');
    for (const name of ['a', 'b']) Object.assign(raft.machine(name), { hasQuorum: true, onStep });
    await raft.until('it crashes or ends', async () => count >= crashAt || raft.isConverted());
    for (const name of ['b', 'a']) raft.machine(name).onStep = () => undefined;
    if (count >= crashAt) await raft.startAll('b', 'a');
    await raft.assertConverted(`at step ${crashAt}, ${steps.at(-1)}`);
    await raft.close();
  }
  assert.ok(steps.includes('after beginning the log') && steps.includes('after deleting rows'), steps.join());
});

test('a node that starts or joins while the rows are being deleted takes a copy', async () => {
  const raft = await OldCluster.of('a', 'b', 'c');
  const goOn = raft.holdDeletion('a', 'b');
  await raft.startAll('a', 'b');
  await raft.untilDeletion();
  const c = await raft.start('c');
  await raft.until('it has the data', () => c.vault.core.raft !== undefined);
  raft.machine('d').seals = raft.machine('a').seals;
  await raft.startJoined('d', raft.active() ?? assert.fail());
  goOn();
  await raft.assertConverted();
  assert.deepEqual([copiesOf(raft, 'c'), copiesOf(raft, 'd')], [1, 1]);
  await raft.close();
});

test('a node with damaged rows takes a copy', async () => {
  const raft = await OldCluster.of('a', 'b', 'c');
  raft.machine('a').scanned = (page) =>
    page.map((row) => (row.key.endsWith('/first') ? { ...row, value: utf8('x') } : row));
  await raft.startAll('a', 'b', 'c');
  await raft.until(
    'it has a copy',
    () => raft.machine('a').member?.members.handles.get('a')?.service?.status()?.state === 'complete',
  );
  await raft.assertConverted();
  assert.equal(copiesOf(raft, 'a'), 1);
  await raft.close();
});

test('a cluster that was stopped during a Merkle sync converts, and is still in that sync', async () => {
  const raft = await OldCluster.of('a', 'b');
  const ledger = await openLedger(raft.engine, await raft.engine.acquire(), raft.env);
  await raft.settle(ledger.beginRepair());
  await ledger.close();
  await raft.startAll('a', 'b');
  await raft.until('both are open', () => raft.nodes.every(({ vault }) => vault.core.raft !== undefined));
  for (const node of raft.nodes) {
    assert.ok(ledgerOf(node).repairing());
    assert.equal(ledgerOf(node).head().root, ledger.head().root);
  }
  await raft.close();
});

test('the other nodes finish when the one that has frozen the rows dies', async () => {
  const raft = await OldCluster.of('a', 'b', 'c');
  raft.killAfterFreeze('a');
  await raft.start('a');
  await raft.until('it has crashed', () => raft.nodes.length === 0);
  await raft.startAll('b', 'c');
  await raft.assertConverted();
  await raft.close();
});

test('nodes without free space leave the rows to 0.2.0, and finish when there is space', async () => {
  const raft = await OldCluster.of('a', 'b');
  for (const name of ['a', 'b']) raft.machine(name).hasFreeSpace = false;
  await raft.startAll('a', 'b');
  await raft.pass(11_000);
  assert.equal(logOf(raft.node('b'), /could not convert.*no space left/).length, 1);
  assert.equal((await currentRows(raft.env, raft.engine)).isFrozen, false);
  raft.machine('a').hasFreeSpace = true;
  await raft.assertConverted();
  assert.deepEqual([copiesOf(raft, 'a'), copiesOf(raft, 'b')], [0, 1]);
  await raft.close();
});

test('a node of a release before 0.5.0 cannot join', async () => {
  const raft = new RaftNodes();
  const a = await raft.startLone('a');
  raft.machine('b').version = '0.4.0';
  const b = await raft.start('b');
  await raft.join(b, a);
  assert.match(errorsOf(await raft.submitKeys(b)), /node "b" runs a release before 0.5.0: upgrade it/);
  await raft.close();
});
