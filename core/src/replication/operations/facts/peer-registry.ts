/**
 * The other known clusters of this replication set. Names and addresses are stored unencrypted, so that a sealed node can
 * point to them. The status shows them without a token anyway, and whoever answers at an address has to prove its identity.
 */

import { text, utf8 } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import { Jobs } from '../../../base/jobs.ts';
import { HEARTBEAT_MS } from '../../../base/limits.ts';
import { PEERS_KEY } from '../../../storage/barrier/barrier.ts';
import type { Reading } from '../../../storage/ledger/ledger.ts';
import { servingClusterOf } from '../../dr/facts/serving.ts';
import { callPrimary } from '../../dr/peer-rpc.ts';
import type { Peer } from '../../dr/rows.ts';
import { peerOf, primaryIn, selfOf } from './peers.ts';
import { type DrSnapshot, drSnapshotOf, type SnapshotSource } from './snapshot.ts';

export type PeerList = { readonly setId: string; readonly self: Peer; readonly peers: readonly Peer[] };

/** The number is limited because each peer is queried when a client asks which cluster is the primary. */
const PEERS_MAX = 16;

export class PeerRegistry {
  readonly #dr: SnapshotSource;
  readonly #jobs: Jobs;
  #list: PeerList | undefined;
  /** The JSON in storage; 'saving' while a write is in flight, so that a slow disk queues no more. */
  #stored: { readonly json: string | undefined } | 'saving' = { json: undefined };
  /** Identifies the WAL stream and the other secondaries' addresses at the last query, so that it is not repeated. */
  #lastQueryKey: string | undefined;

  constructor(dr: SnapshotSource) {
    this.#dr = dr;
    this.#jobs = new Jobs(dr.deps.env, 'replication');
  }

  async start(sealed: Signal): Promise<void> {
    this.#list = await storedPeerList(this.#dr.deps.barrier.ledger);
    this.#stored = { json: JSON.stringify(this.#list) };
    this.#jobs.start(sealed);
    this.#jobs.every(HEARTBEAT_MS, {
      name: 'refresh the list of peers',
      failure: ['debug', 'could not refresh the list of peers'],
      run: async () => this.refresh(),
    });
  }

  stop(): Promise<void> {
    return this.#jobs.stop();
  }

  /** Returns the other clusters, those that the current role knows first. */
  known(): readonly Peer[] {
    return this.#merged()?.peers ?? [];
  }

  forget(clusterId: string): void {
    const list = this.#list;
    this.#list = list && { ...list, peers: list.peers.filter((peer) => peer.clusterId !== clusterId) };
  }

  /** Remembers the peers that the role knows now. Storing them and asking the primary happen in the background. */
  refresh(): void {
    if (this.#dr.state.role() === 'bootstrapping') return;
    this.#jobs.once({
      name: 'store the list of peers',
      failure: ['debug', 'could not store the list of peers'],
      run: async (signal) => {
        this.#list = this.#merged();
        await this.#save(JSON.stringify(this.#list));
        await this.#queryPrimary(signal);
      },
    });
  }

  /** The remembered peers, preceded by those that the role knows now. */
  #merged(): PeerList | undefined {
    const row = this.#dr.state.row();
    if (row.mode === 'disabled') return undefined;
    const self = selfOf(this.#dr);
    const remembered = this.#list?.setId === row.setId ? this.#list.peers : [];
    const all = [...peersOfRole(drSnapshotOf(this.#dr)), ...remembered];
    const peers = all.filter(
      (peer, at) => !isSame(peer, self) && all.findIndex((one) => isSame(one, peer)) === at,
    );
    return { setId: row.setId, self, peers: peers.slice(0, PEERS_MAX).map(peerOf) };
  }

  async #save(json: string | undefined): Promise<void> {
    const before = this.#stored;
    if (before === 'saving' || before.json === json) return;
    this.#stored = 'saving';
    try {
      await this.#dr.deps.barrier.transact(async (tx) =>
        json === undefined ? tx.delete(PEERS_KEY) : tx.put(PEERS_KEY, utf8(json)),
      );
      this.#stored = { json };
    } catch (error) {
      this.#stored = before;
      throw error;
    }
  }

  /**
   * On a secondary: asks the primary for its other secondaries. It asks once for each WAL stream, and again when their addresses
   * change.
   */
  async #queryPrimary(signal: Signal): Promise<void> {
    const { deps, state } = this.#dr;
    const row = state.row();
    const view = state.view();
    if (row.mode !== 'secondary' || row.link?.successorsAt === undefined || view.state !== 'stream-wals')
      return;
    const subject = `${view.streamStarted} ${row.link.successorsAt}`;
    if (subject === this.#lastQueryKey) return;
    this.#lastQueryKey = subject;
    const response = await callPrimary(deps, row.link, { kind: 'introduce' }, signal).catch(() => undefined);
    if (response !== undefined && this.#list !== undefined)
      this.#list = { ...this.#list, peers: [response.self, ...response.peers] };
  }
}

/** Loads the stored list, even while the barrier is sealed. The row is not authenticated, so a corrupt one counts as absent. */
export async function storedPeerList(ledger: Reading): Promise<PeerList | undefined> {
  try {
    const bytes = await ledger.begin().get(PEERS_KEY);
    if (bytes === undefined) return undefined;
    const { setId, self, peers }: PeerList = JSON.parse(text(bytes));
    return { setId, self: peerOf(self), peers: peers.slice(0, PEERS_MAX).map(peerOf) };
  } catch {
    return undefined;
  }
}

function peersOfRole(snapshot: DrSnapshot): readonly Peer[] {
  const { row, sessions } = snapshot;
  const link = row.mode === 'primary' ? row.announceTo : row.mode === 'secondary' ? row.link : undefined;
  return [servingClusterOf(snapshot), ...sessions, link && primaryIn(link)]
    .filter((peer) => peer !== undefined)
    .filter((peer) => peer.clusterId !== '' && peer.clusterAddresses.length > 0);
}

/** A rebuilt site has a new ID under its old name and address. */
function isSame(one: Peer, other: Peer): boolean {
  return (
    one.clusterId === other.clusterId ||
    (one.clusterName === other.clusterName && one.apiAddress === other.apiAddress)
  );
}
