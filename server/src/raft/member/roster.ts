/**
 * This node's view of the cluster, in memory and on disk. It holds the newest version that the node has seen of the registry,
 * which is the cluster's list of nodes. Nodes are identified by pin, the hash of their public key.
 */
import { isDeepStrictEqual } from 'node:util';
import type { Crypto } from '@holdfast/core/base/crypto';
import { Mutex } from '@holdfast/core/base/mutex';
import type { Claim, NodeObservation } from './claim.ts';
import { ISOLATED_FORMAT, type MemberState, writeState } from './directory.ts';
import { ownPin } from './identity.ts';
import { type LocationStatus, locationStatusOf } from './location.ts';
import { entryOf, type PeerEntry } from './peers-file.ts';
import {
  isNewer,
  isRemovalNotice,
  type NodeRecord,
  nodeWithPin,
  type Registry,
  type RegistryVersion,
} from './registry.ts';

export class Roster {
  readonly pin: string;
  readonly #folder: string;
  readonly #writing = new Mutex();
  readonly #listeners: (() => void)[] = [];
  #state: MemberState;
  #saved: MemberState;
  /** During a recovery, what `peers.json` lists. */
  #listed: readonly PeerEntry[] | undefined;
  /** The observations of other nodes. They change with every exchange, so `keepObservations` decides when they are saved. */
  readonly #observations: Map<string, NodeObservation>;

  constructor(folder: string, state: MemberState, crypto: Crypto) {
    this.pin = ownPin(crypto, state);
    this.#folder = folder;
    this.#state = state;
    this.#saved = state;
    this.#observations = new Map(Object.entries(state.seen ?? {}));
  }

  get state(): MemberState {
    return this.#state;
  }

  get registry(): Registry {
    return this.#state.registry;
  }

  /** The registry on disk, which a crash would leave. */
  get savedRegistry(): Registry {
    return this.#saved.registry;
  }

  /** This node's record. Undefined once it has been removed. */
  get self(): NodeRecord | undefined {
    return nodeWithPin(this.registry, this.pin);
  }

  /** The other nodes that this one trusts. */
  get peers(): readonly NodeRecord[] {
    if (this.self === undefined) return [];
    return this.registry.nodes.filter(
      (node) =>
        node.pin !== this.pin && (this.#listed === undefined || entryOf(this.#listed, node) !== undefined),
    );
  }

  peer(pin: string): NodeRecord | undefined {
    return this.peers.find((node) => node.pin === pin);
  }

  /** Where another node is expected. */
  addressOf(pin: string): string | undefined {
    const node = this.peer(pin);
    return node && (entryOf(this.#listed ?? [], node) ?? node).address;
  }

  /** Whether the registry has this node's current address, or the node is moving, or a copy has displaced it. */
  get standing(): LocationStatus {
    return locationStatusOf(this.#state, this.pin);
  }

  /** This process's description of itself, by which other nodes tell it from a copy. */
  claimAt(address: string): Claim {
    const { format, place, recovery, registry } = this.#state;
    return {
      address,
      generation: Math.max(registry.generation, recovery === undefined ? 0 : recovery.generation + 1),
      isolated: format === ISOLATED_FORMAT,
      move: place?.move,
      inTransit: recovery !== undefined || this.standing === 'moving',
    };
  }

  /** Notes that the present registry has this node's address. */
  settle(): void {
    const { place, registry } = this.#state;
    if (place !== undefined && place.generation !== registry.generation && this.standing === 'settled')
      this.#state = { ...this.#state, place: { ...place, generation: registry.generation } };
  }

  /** The last observed address and Raft index of another node. */
  observationOf(pin: string): NodeObservation | undefined {
    return this.#observations.get(pin);
  }

  /** Records an observation of another node. */
  sight(pin: string, sighting: NodeObservation): void {
    this.#observations.set(pin, sighting);
  }

  /** Marks the observations to be written by the next `save`. */
  keepObservations(): void {
    for (const pin of this.#observations.keys())
      if (nodeWithPin(this.registry, pin) === undefined) this.#observations.delete(pin);
    const seen = Object.fromEntries(this.#observations);
    if (!isDeepStrictEqual(seen, this.#state.seen ?? {})) this.#state = { ...this.#state, seen };
  }

  onChange(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /** Returns the registry if it is newer than the version `edition`. A removal notice is meant only for this node. */
  newerThan(edition: RegistryVersion): Registry | undefined {
    return isNewer(this.registry, edition) && !isRemovalNotice(this.registry) ? this.registry : undefined;
  }

  /** Adopts `registry` if it is newer. */
  learn(registry: Registry): void {
    if (!isNewer(registry, this.registry)) return;
    if (isRemovalNotice(registry) && !registry.removed.includes(this.pin)) return;
    const isRemoval = this.self !== undefined && nodeWithPin(registry, this.pin) === undefined;
    this.#state = { ...this.#state, registry, ...(isRemoval && { former: this.registry }) };
    for (const listener of this.#listeners) listener();
  }

  /** Trusts only the `listed` nodes, as during a recovery. Undefined trusts all nodes of the registry again. */
  trustOnly(listed: readonly PeerEntry[] | undefined): void {
    this.#listed = listed;
    for (const listener of this.#listeners) listener();
  }

  async setData(data: MemberState['data']): Promise<void> {
    if (!isDeepStrictEqual(data, this.#state.data)) this.#state = { ...this.#state, data };
    await this.save();
  }

  async setRecovery(recovery: MemberState['recovery']): Promise<void> {
    if (!isDeepStrictEqual(recovery, this.#state.recovery)) this.#state = { ...this.#state, recovery };
    await this.save();
  }

  /** Writes what has changed. A full disk does not stop a node for its observations alone: they are written with the next change. */
  save(): Promise<void> {
    return this.#writing.run(async () => {
      const state = this.#state;
      if (state === this.#saved) return;
      await writeState(this.#folder, state).catch((error: unknown) => {
        if (!isDeepStrictEqual(withoutObservations(state), withoutObservations(this.#saved))) throw error;
      });
      this.#saved = state;
    });
  }
}

function withoutObservations(state: MemberState): MemberState {
  return { ...state, seen: undefined };
}
