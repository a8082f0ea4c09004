/**
 * The leader lease as a key that its holder keeps rewriting. It is not an etcd lease, because those are extended at each
 * election. A node that has seen one revision of the key for LEASE_MS may replace it by compare-and-swap. The holder counts from
 * before it sent that write, so it stops first, and no two machines' clocks are ever compared.
 */
import { randomBytes } from 'node:crypto';
import type { Clock } from '@holdfast/core/base/env';
import { LEASE_MS } from '@holdfast/core/base/limits';
import type { Lease, Leaser } from '@holdfast/core/cluster/lease/lease';
import type { NodeInfo } from '@holdfast/core/model/ha/nodes';
import { hasRevision, hasValue, type KeyValue, type Response, revisionOf } from './api.ts';
import type { EtcdClient } from './client.ts';
import { Heartbeats } from './heartbeats.ts';
import { Layout, RAFT_PREFIX } from './layout.ts';
import { EtcdProblem } from './problem.ts';

const CALL_OPTIONS = { timeoutMs: LEASE_MS, repeatable: true, repeatAfterMs: 300 } as const;
/**
 * How long a renewal keeps trying, ms. With etcd's default settings an election takes up to 2 s. Requests wait meanwhile, and the
 * lease continues unless another node has taken it.
 */
const RENEW_MS_MAX = 3000;
/** After an election the holder has this long to renew before others take the lease, ms. */
const GRACE_MS = 250;

export type LeaserOptions = {
  readonly clock: Clock;
  /** The key prefix. Defaults to that of a Raft cluster. */
  readonly prefix?: string;
};

type StoredLease = { readonly holder: string; readonly node: NodeInfo };

/** One revision of the lease, and when this node first saw it. */
type Observation = {
  readonly revision: number;
  readonly since: number;
  readonly stored: StoredLease | undefined;
};

/**
 * Creates the leaser. Its methods reject with Fault when etcd does not respond, except `renew`, which returns false. The caller
 * owns the client.
 */
export function etcdLeaser(client: EtcdClient, options: LeaserOptions): Leaser {
  return new EtcdLeaser(client, options);
}

class EtcdLeaser implements Leaser {
  readonly #client: EtcdClient;
  readonly #clock: Clock;
  readonly #key: Buffer;
  readonly #heartbeats: Heartbeats;
  readonly #process = `${randomBytes(16).toString('hex')}/`;
  #leases = 0;
  #observation: Observation = { revision: 0, since: 0, stored: undefined };
  /** The store's revision at that observation. */
  #storeRevision = 0;
  #term = { number: 0, since: Number.NEGATIVE_INFINITY };

  constructor(client: EtcdClient, { clock, prefix = RAFT_PREFIX }: LeaserOptions) {
    const layout = new Layout(prefix);
    this.#client = client;
    this.#clock = clock;
    this.#key = layout.lease;
    this.#heartbeats = new Heartbeats(client, layout, clock);
  }

  async acquire(info: NodeInfo): Promise<Lease | undefined> {
    const key = this.#key;
    const seenBefore = this.#storeRevision;
    const newest = await this.#client.range({ key }, CALL_OPTIONS);
    // A linearizable read is behind only if etcd was restored from a backup.
    if (revisionOf(newest) < seenBefore) this.#storeRevision = 0;
    this.#observe(newest, newest.kvs[0]);
    if (!this.#isFree()) return undefined;
    this.#leases += 1;
    const stored: StoredLease = { holder: `${this.#process}${this.#leases}`, node: info };
    const value = Buffer.from(JSON.stringify(stored));
    const compare = [hasRevision(key, this.#observation.revision)];
    const read = { range: { key } };
    const sentAt = this.#clock.monotonic();
    const response = await this.#client.txn(
      { compare, success: [{ put: { key, value } }, read], failure: [read] },
      CALL_OPTIONS,
    );
    const found = response.responses.at(-1)?.range?.kvs[0];
    this.#observe(response, found);
    // An earlier attempt of the same call may have won it.
    return found !== undefined && value.equals(found.value) ? this.#lease(value, sentAt) : undefined;
  }

  /** Returns the current holder. Needs no quorum: without one the lease stops changing, and so expires. */
  async holder(): Promise<NodeInfo | undefined> {
    const response = await this.#client.range({ key: this.#key, serializable: true }, CALL_OPTIONS);
    this.#observe(response, response.kvs[0]);
    return this.#liveHolder();
  }

  echo: Leaser['echo'] = (info) => this.#heartbeats.send(info);

  members: Leaser['members'] = async () => this.#heartbeats.members((await this.holder())?.id);

  #observe(response: Pick<Response<'range'>, 'header'>, found: KeyValue | undefined): void {
    const now = this.#clock.monotonic();
    const term = response.header?.term ?? 0;
    if (term > this.#term.number)
      this.#term = { number: term, since: this.#term.number > 0 ? now : this.#term.since };
    if (revisionOf(response) < this.#storeRevision) return;
    this.#storeRevision = revisionOf(response);
    const revision = found?.modRevision ?? 0;
    if (revision === this.#observation.revision) return;
    const stored = found && (JSON.parse(Buffer.from(found.value).toString()) as StoredLease);
    this.#observation = { revision, since: now, stored };
  }

  #liveHolder(): NodeInfo | undefined {
    const { since, stored } = this.#observation;
    return this.#clock.monotonic() - since < LEASE_MS ? stored?.node : undefined;
  }

  #isFree(): boolean {
    const { stored } = this.#observation;
    // A lease that this process won without learning of it is its own.
    if (stored === undefined || stored.holder.startsWith(this.#process)) return true;
    return this.#liveHolder() === undefined && this.#clock.monotonic() - this.#term.since >= GRACE_MS;
  }

  #lease(value: Buffer, won: number): Lease {
    const key = this.#key;
    const compare = [hasValue(key, value)];
    const now = () => this.#clock.monotonic();
    let until = won + LEASE_MS;
    let ended = false;
    return {
      until: () => (ended ? Number.NEGATIVE_INFINITY : until),
      renew: async () => {
        for (const begun = now(); !ended && !this.#client.isClosed && now() - begun < RENEW_MS_MAX;) {
          const sentAt = now();
          try {
            const { succeeded } = await this.#client.txn(
              { compare, success: [{ put: { key, value } }] },
              CALL_OPTIONS,
            );
            if (succeeded) until = sentAt + LEASE_MS;
            else ended = true;
            // A renewal that waited for an election has little time left.
            if (until - now() > LEASE_MS / 3) break;
          } catch (error) {
            if (!(error instanceof EtcdProblem) || error.kind === 'refused') return false;
          }
        }
        return !ended && now() < until;
      },
      release: async () => {
        if (ended) return;
        ended = true;
        await this.#client.txn({ compare, success: [{ delete: { key } }] }, CALL_OPTIONS);
      },
    };
  }
}
