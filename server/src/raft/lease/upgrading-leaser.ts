/**
 * Switches the leader lease to its new mechanism during an upgrade from version 0.2.0. That version keeps the lease and the
 * heartbeats as keys in etcd (the key lease), and later ones get the lease from a quorum of the nodes. While the etcd key
 * `writer` has format 1, a 0.2.0 node may be active, so this leaser uses the key lease until the format changes.
 *
 * Invariants
 *   -    No node serves under a key lease that was won after the format had changed. Version 0.2.0 refuses that format.
 *   -    The quorum's lease is claimed only after that change, and either after the last key lease has ended or by its holder.
 */
import { Mutex } from '@holdfast/core/base/mutex';
import type { Lease, Leaser } from '@holdfast/core/cluster/lease/lease';
import type { QuorumLeaser } from '@holdfast/core/cluster/lease/quorum/leaser';
import type { Echo, Member, NodeInfo } from '@holdfast/core/model/ha/nodes';
import type { KeyValue } from '../../storage/etcd/api.ts';
import type { EtcdClient } from '../../storage/etcd/client.ts';
import { Layout, RAFT_PREFIX } from '../../storage/etcd/layout.ts';
import { writerRowIn } from '../../storage/etcd/writer.ts';
import { QUORUM_READ } from './record.ts';

const layout = new Layout(RAFT_PREFIX);

export class UpgradingLeaser implements Leaser {
  readonly #client: EtcdClient;
  readonly #keys: Leaser;
  readonly #quorum: QuorumLeaser;
  /** It only moves forward. While it is 'switching' the format has changed, and a key lease may still be held. */
  #phase: 'keys' | 'switching' | 'quorum' = 'keys';

  constructor(client: EtcdClient, keys: Leaser, quorum: QuorumLeaser) {
    this.#client = client;
    this.#keys = keys;
    this.#quorum = quorum;
  }

  lastRenewal: QuorumLeaser['lastRenewal'] = () => this.#quorum.lastRenewal();
  watch: QuorumLeaser['watch'] = (listener) => this.#quorum.watch(listener);

  async acquire(info: NodeInfo): Promise<Lease | undefined> {
    if ((await this.#readPhase()) !== 'quorum') {
      const lease = await this.#keys.acquire(info);
      if (lease === undefined) return undefined;
      const hasRows = await this.#hasRows().catch((error: unknown) =>
        lease.release().then(() => Promise.reject(error)),
      );
      if (hasRows) return this.#switching(lease, info);
      await this.#retire(lease);
    }
    return this.#quorum.acquire(info);
  }

  async holder(): Promise<NodeInfo | undefined> {
    return (
      this.lastRenewal()?.holder ??
      ((await this.#readPhase()) === 'quorum' ? this.#quorum : this.#keys).holder()
    );
  }

  /** Publishes this node's heartbeat through the mechanism that is in use. */
  echo(info: Echo): Promise<void> {
    if (this.#usesQuorum()) return this.#quorum.echo(info);
    this.#quorum.describe(info);
    return this.#readPhase().then((phase) => (phase === 'quorum' ? this.#quorum : this.#keys).echo(info));
  }

  members(): Promise<readonly Member[]> {
    return (this.#usesQuorum() ? this.#quorum : this.#keys).members();
  }

  /**
   * Whether the cluster still keeps its data as rows in etcd (format 1), by a linearizable read. Rejects if the key `writer` is
   * too damaged to tell.
   */
  async #hasRows(): Promise<boolean> {
    const [writer] = (await this.#client.range({ key: layout.writer }, QUORUM_READ)).kvs;
    return !hasNewFormat(writer) && writerRowIn(writer).log === undefined;
  }

  #usesQuorum(): boolean {
    return this.#phase === 'quorum' || this.lastRenewal() !== undefined;
  }

  /** Reads the phase from etcd. An etcd member that is behind shows an earlier phase, which is safe. */
  async #readPhase(): Promise<'keys' | 'switching' | 'quorum'> {
    if (this.#phase === 'quorum') return this.#phase;
    const { responses } = await this.#client.ranges(
      [{ key: layout.writer }, { key: layout.lease }],
      QUORUM_READ,
    );
    const [writer, lease] = responses.map(({ range }) => range?.kvs[0]);
    if (!hasNewFormat(writer)) return this.#phase;
    if (lease === undefined) this.#phase = 'quorum';
    else if (this.#phase === 'keys') this.#phase = 'switching';
    return this.#phase;
  }

  /** A key lease that becomes the quorum's lease in the first renewal after the format has changed. */
  #switching(byKey: Lease, info: NodeInfo): Lease {
    const renewals = new Mutex();
    let current = byKey;
    let isReleased = false;
    const claim = async () =>
      (await this.#readPhase()) === 'switching' ? this.#quorum.acquire(info) : undefined;
    const renew = async () => {
      const isHeld = await current.renew();
      if (!isHeld || current !== byKey) return isHeld;
      const next = await claim().catch(() => undefined);
      if (next === undefined) return this.#phase === 'keys' || byKey.renew();
      // Renew both. Holding the key lease shows that no other node was active in between, and the quorum's lease then outlasts
      // it.
      if (!(await byKey.renew()) || !(await next.renew()) || isReleased)
        return next.release().then(() => false);
      current = next;
      // The next holder deletes keys that are left.
      this.#retire(byKey).catch(() => undefined);
      return true;
    };
    return {
      until: () => current.until(),
      // The quorum's leaser takes one claim at a time.
      renew: () => renewals.run(renew),
      release: () => {
        isReleased = true;
        return current.release();
      },
    };
  }

  async #retire(byKey: Lease): Promise<void> {
    this.#phase = 'quorum';
    await this.#client.txn({ success: [{ delete: layout.nodes }] }, { repeatable: true });
    await byKey.release();
  }
}

/** Whether the `writer` key has format 2. It searches the text, so that a damaged value still counts if that field is readable. */
function hasNewFormat(writer: KeyValue | undefined): boolean {
  return writer !== undefined && Buffer.from(writer.value).includes('"format":2,');
}
