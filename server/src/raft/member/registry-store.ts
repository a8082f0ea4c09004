/** The registry in etcd. Reads are linearizable, and every change is a compare-and-swap. */
import type { Signal } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import { hasRevision } from '../../storage/etcd/api.ts';
import type { EtcdClient } from '../../storage/etcd/client.ts';
import { asRegistry, isNewer, type Registry } from './registry.ts';
import type { Roster } from './roster.ts';

const KEY = Buffer.from('raft/registry');
const ATTEMPTS_MAX = 20;

export type Stored = { readonly registry: Registry; readonly revision: number };

export class RegistryStore {
  readonly #client: EtcdClient;
  readonly #roster: Roster;
  readonly #signal: Signal;

  constructor(client: EtcdClient, roster: Roster, signal: Signal) {
    this.#client = client;
    this.#roster = roster;
    this.#signal = signal;
  }

  /** Until the founder has stored the first registry, its own copy stands for it. */
  async read(): Promise<Stored> {
    const [row] = (await this.#client.range({ key: KEY }, { signal: this.#signal })).kvs;
    if (row === undefined) return { registry: this.#roster.registry, revision: 0 };
    const registry = asRegistry(JSON.parse(Buffer.from(row.value).toString()));
    this.#roster.learn(registry);
    return { registry, revision: row.modRevision };
  }

  /** False if the registry has changed since `before` was read. */
  async replace(before: Stored, changed: Registry): Promise<boolean> {
    const registry = { ...changed, version: changed.version + 1 };
    const put = { key: KEY, value: Buffer.from(JSON.stringify(registry)) };
    const { succeeded } = await this.#client.txn(
      { compare: [hasRevision(KEY, before.revision)], success: [{ put }] },
      { signal: this.#signal, repeatable: true },
    );
    if (succeeded) this.#roster.learn(registry);
    return succeeded;
  }

  /** `change` is idempotent: it may be applied to its own result. */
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
}
