/** `storage "etcd"`: the real engine and leaser, with all rows in etcd. */
import type { Bytes } from '@holdfast/core/base/bytes';
import { sharedStorage } from '@holdfast/core/cluster/election/storage';
import type { NodeInfo } from '@holdfast/core/model/ha/nodes';
import type { Key } from '@holdfast/core/storage/engine/engine';
import type { Operation } from '@holdfast/server/storage/etcd/api';
import { EtcdEngine } from '@holdfast/server/storage/etcd/engine';
import { inlineValue, keyIn, Layout, RAFT_PREFIX } from '@holdfast/server/storage/etcd/layout';
import { etcdLeaser } from '@holdfast/server/storage/etcd/leaser';
import type { Change } from '@holdfast/server/storage/etcd/testing/model';
import { EtcdMembers } from './etcd-members.ts';
import type { Opened, Opening } from './shared-store.ts';

/** So low that many commits are staged. */
const REQUEST_LIMITS = { bytesMax: 1024 * 1024, operationsMax: 10 };

export class SimEtcd extends EtcdMembers {
  readonly #layout = new Layout(RAFT_PREFIX);
  /** Rows that the disk, which the checkers watch, gets when their commit is complete. */
  readonly #written = new Map<Key, Bytes | undefined>();
  #loaded = false;

  async open(opening: Opening): Promise<Opened> {
    const { env, lost } = opening;
    this.#load();
    const client = this.connect(opening);
    const engine = new EtcdEngine(client, {
      type: 'etcd',
      prefix: RAFT_PREFIX,
      requestLimits: REQUEST_LIMITS,
      lost,
    });
    return { storage: sharedStorage(engine, env), leaser: etcdLeaser(client, { clock: env.clock }) };
  }

  holder(): NodeInfo | undefined {
    const [lease] = this.model.range({ key: this.#layout.lease }).kvs;
    return lease && (JSON.parse(Buffer.from(lease.value).toString()) as { node: NodeInfo }).node;
  }

  /** The cluster begins with the rows that its disk was given. */
  #load(): void {
    if (this.#loaded) return;
    this.#loaded = true;
    for (const [key, value] of this.disk.rows.entries('', undefined)) {
      const success: Operation[] = [];
      this.#layout.write(success, key, value, false);
      this.model.txn({ success });
    }
    this.model.applied = (changes) => this.#mirror(changes);
  }

  #mirror(changes: readonly Change[]): void {
    const { rows, staged } = this.#layout;
    for (const { key, value } of changes) {
      if (key.compare(rows.key) < 0 || key.compare(rows.rangeEnd) >= 0) continue;
      this.#written.set(keyIn(rows, key), value && inlineValue(value));
    }
    if (this.#written.size === 0 || this.model.range({ key: staged }).count > 0) return;
    const writes = [...this.#written].map(([key, value]) => ({ key, value }));
    this.#written.clear();
    this.disk.store(writes);
  }
}
