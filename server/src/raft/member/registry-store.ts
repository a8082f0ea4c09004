/**
 * Stores the registry, the cluster's list of nodes, in etcd. Reads are linearizable, and every change is a compare-and-swap. The
 * roster is this node's own copy.
 */
import { hash } from 'node:crypto';
import type { Signal } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import { hasRevision, withPrefix } from '../../storage/etcd/api.ts';
import type { EtcdClient } from '../../storage/etcd/client.ts';
import { asRegistry, isNewer, type Registry } from './registry.ts';
import type { Roster } from './roster.ts';

const KEY = Buffer.from('raft/registry');
/**
 * The SHA-256 of the registry. Version 0.2.0 does not write it, so it is checked only if it was written at the same revision as
 * the registry.
 */
const SUM_KEY = Buffer.from('raft/registry-sum');
const BOTH_KEYS = withPrefix(KEY.toString());
const ATTEMPTS_MAX = 20;

export type StoredRegistry = { readonly registry: Registry; readonly revision: number };

export class RegistryStore {
  /** Called when a member has returned a registry that does not match its checksum. */
  onDamage: () => void = () => undefined;
  readonly #client: EtcdClient;
  readonly #roster: Roster;
  readonly #signal: Signal;

  constructor(client: EtcdClient, roster: Roster, signal: Signal) {
    this.#client = client;
    this.#roster = roster;
    this.#signal = signal;
  }

  /** Reads the registry. Until the cluster's first node has stored one, this returns the node's own copy. */
  async read(): Promise<StoredRegistry> {
    const { kvs } = await this.#client.range(BOTH_KEYS, { signal: this.#signal });
    const [row, sum] = [KEY, SUM_KEY].map((wanted) => kvs.find(({ key }) => wanted.equals(key)));
    if (row === undefined && sum !== undefined) {
      this.onDamage();
      throw new Fault('the stored Raft configuration is missing');
    }
    if (row === undefined) return { registry: this.#roster.registry, revision: 0 };
    const value = sum?.modRevision === row.modRevision ? this.#verified(row.value, sum.value) : row.value;
    const registry = asRegistry(JSON.parse(Buffer.from(value).toString()));
    this.#roster.learn(registry);
    return { registry, revision: row.modRevision };
  }

  /** Replaces the registry. Returns false if it has changed since `before` was read. */
  async replace(before: StoredRegistry, changed: Registry): Promise<boolean> {
    const registry = { ...changed, version: changed.version + 1 };
    const put = { key: KEY, value: Buffer.from(JSON.stringify(registry)) };
    const { succeeded } = await this.#client.txn(
      {
        compare: [hasRevision(KEY, before.revision)],
        success: [{ put }, { put: { key: SUM_KEY, value: sumOf(put.value) } }],
      },
      { signal: this.#signal, repeatable: true },
    );
    if (succeeded) this.#roster.learn(registry);
    return succeeded;
  }

  /** Applies `change`, which must be idempotent: it may be applied to its own result. */
  async update(change: (registry: Registry) => Registry): Promise<void> {
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const before = await this.read();
      // After a recovery this node may know a registry that the surviving log never received.
      const known = this.#roster.registry;
      const changed = change(isNewer(known, before.registry) ? known : before.registry);
      if (before.revision > 0 && JSON.stringify(changed) === JSON.stringify(before.registry)) return;
      if (await this.replace(before, changed)) return;
    }
    throw new Fault('the Raft configuration is being changed by other requests');
  }

  /**
   * Checks the registry's checksum. Every node passes a newer registry on, so a damaged one must never be adopted. This node's
   * copy may replace it.
   */
  #verified(value: Uint8Array, sum: Uint8Array): Uint8Array {
    if (sumOf(value).equals(sum)) return value;
    this.onDamage();
    const known = Buffer.from(JSON.stringify(this.#roster.registry));
    if (known.equals(value) || sumOf(known).equals(sum)) return known;
    throw new Fault('the stored Raft configuration does not match its checksum');
  }
}

function sumOf(value: Uint8Array): Buffer {
  return hash('sha256', value, 'buffer');
}
