/**
 * Where the DR secondaries of a performance primary listen once they are promoted. The addresses are stored, so one that is
 * down when this node starts is still advertised.
 */
import { getJson, putJson } from '../../../storage/barrier/json-entry.ts';
import type { PerformanceDeps } from '../deps.ts';
import { ADDRESSES_MAX } from '../protocol/frames.ts';

const KEY = 'own/replication/performance/dr-addresses';

/** By cluster ID. */
type Addresses = Readonly<Record<string, readonly string[]>>;

export class DrAddresses {
  readonly #deps: PerformanceDeps;
  #stored: Addresses = {};

  constructor(deps: PerformanceDeps) {
    this.#deps = deps;
  }

  list(): readonly string[] {
    return [...new Set(Object.values(this.#known()).flat())].slice(0, ADDRESSES_MAX);
  }

  async load(): Promise<void> {
    this.#stored = (await this.#deps.barrier.read((tx) => getJson<Addresses>(tx, KEY))) ?? {};
  }

  /** Stores what the DR secondaries have reported, and drops those that were revoked. */
  async store(): Promise<void> {
    const { barrier, dr } = this.#deps;
    const known = this.#known();
    const next: Addresses = Object.fromEntries(
      (await dr.members()).map(({ clusterId }) => [clusterId, known[clusterId] ?? []]),
    );
    if (JSON.stringify(next) === JSON.stringify(this.#stored)) return;
    await barrier.transact(async (tx) => putJson(tx, KEY, next));
    this.#stored = next;
  }

  #known(): Addresses {
    const reported = this.#deps.dr.secondaries().map((one) => [one.clusterId, one.clusterAddresses]);
    return { ...this.#stored, ...Object.fromEntries(reported) };
  }
}
