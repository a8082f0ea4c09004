/**
 * Gives this node's replica, which applies the Raft log to the local store, its view of the other nodes: the status of their
 * stores, and file-level copies to and from them. Nodes are identified by pin, the hash of their public key. The roster is this
 * node's copy of the registry, the cluster's list of nodes, and tunnels are authenticated connections to them.
 */

import type { TLSSocket } from 'node:tls';
import { messageOf } from '@holdfast/api/values';
import { EMPTY } from '@holdfast/core/base/bytes';
import type { Signal } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import type { Peer, Peers, ReplicaService } from '@holdfast/core/cluster/replica/peers';
import type { FileExport, HeldFiles } from '@holdfast/core/storage/ledger/copy/by-files';
import type { StoreStatus } from '@holdfast/core/storage/ledger/member/store-status';
import { FrameSocket } from '../../cluster/frame-socket.ts';
import { spareBytes } from '../member/disk-space.ts';
import type { Remote } from '../member/identity.ts';
import type { MemberOptions } from '../member/options.ts';
import type { Peers as StatusExchange } from '../member/peers.ts';
import { votes } from '../member/registry.ts';
import type { Roster } from '../member/roster.ts';
import type { Tunnels } from '../member/tunnels.ts';
import { type CopyChannel, requestCopy, sendCopy } from './copy-channel.ts';

/**
 * The most copies that a node sends at once. That is enough for all other nodes of a cluster of five, as after a restore. Each
 * copy keeps files on the sender's disk.
 */
const COPIES_MAX = 4;

type Parts = {
  readonly options: MemberOptions;
  readonly roster: Roster;
  readonly peers: StatusExchange;
  readonly tunnels: Tunnels;
};

export class ReplicaPeers implements Peers {
  readonly selfId: string;
  readonly #parts: Parts;
  readonly #sending = new Set<TLSSocket>();
  #service: ReplicaService | undefined;

  constructor(parts: Parts) {
    this.selfId = parts.options.self.id;
    this.#parts = parts;
  }

  /** The status of this node's store. */
  get status(): StoreStatus | undefined {
    return this.#service?.status();
  }

  /** False while the cluster keeps its data in etcd. */
  get hasStore(): boolean {
    return this.#service !== undefined;
  }

  isVoter(): boolean {
    const { self } = this.#parts.roster;
    return self !== undefined && votes(self);
  }

  list(): readonly Peer[] {
    const { roster, peers } = this.#parts;
    // List every node of the registry, not only the trusted ones: a node that is stopping trusts none, and must not count as a
    // majority by itself.
    return roster.registry.nodes
      .filter(({ pin }) => pin !== roster.pin)
      .map((node) => {
        const report = peers.reportOf(node.pin);
        return {
          id: node.id,
          isVoter: votes(node),
          isLive: report !== undefined,
          status: peers.lastStoreOf(node.pin),
          spareBytes: report && spareBytes(report.disk),
        };
      });
  }

  refresh(): Promise<void> {
    return this.#parts.peers.refresh();
  }

  /** Requests a copy of the store of the node `id`. */
  async openCopy(id: string, swapId: string | undefined, signal: Signal): Promise<HeldFiles> {
    const { roster, tunnels } = this.#parts;
    const socket = await tunnels.open(roster.peers.find((node) => node.id === id)?.pin ?? '', 'copy');
    return requestCopy(this.#channel(socket, id), swapId, signal);
  }

  /** Sets the local replica from which status and copies are served. A change aborts the copies that are being sent. */
  serve(service: ReplicaService | undefined): void {
    if (service !== this.#service) for (const socket of this.#sending) socket.destroy();
    this.#service = service;
  }

  /** Serves a copy request from `caller`, which the tunnels have admitted. */
  accept(socket: TLSSocket, caller: Remote): void {
    const { options, roster } = this.#parts;
    const id = roster.peer(caller.pin)?.id ?? '';
    void sendCopy(this.#channel(socket, id), (swapId) => this.#export(socket, swapId))
      .catch((error: unknown) =>
        options.env.log.write('warn', 'cannot send a copy to a Raft peer', {
          node_id: id,
          reason: messageOf(error),
        }),
      )
      .finally(() => this.#sending.delete(socket));
  }

  async #export(socket: TLSSocket, swapId: string | undefined): Promise<FileExport> {
    if (this.#service === undefined) throw new Fault('its store is not open');
    if (this.#sending.size >= COPIES_MAX) throw new Fault(`it is sending ${COPIES_MAX} copies already`);
    this.#sending.add(socket);
    return this.#service.exportCopy(swapId);
  }

  #channel(socket: TLSSocket, id: string): CopyChannel {
    const { env, performanceMultiplier = 1 } = this.#parts.options;
    return {
      connection: new FrameSocket(socket, `node "${id}"`, EMPTY),
      timers: env.timers,
      multiplier: performanceMultiplier,
    };
  }
}
