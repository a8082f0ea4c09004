/** The members of a Raft cluster in memory: one configuration, and a handle with its own faults for each process. */

import type { Bytes } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import { Fault } from '../../../base/refusal.ts';
import type { HeldFiles } from '../../../storage/ledger/copy/by-files.ts';
import type { StoreStatus } from '../../../storage/ledger/member/store-status.ts';
import type { Peer, Peers, ReplicaService } from '../peers.ts';

export class MemoryMembers {
  /** The Raft configuration: whether each node votes. */
  readonly votes = new Map<string, boolean>();
  /** The last process of each node. */
  readonly handles = new Map<string, MemoryPeers>();
  /** The free disk space of those nodes that have a limit. */
  readonly spareBytes = new Map<string, number>();
  readonly isolated = new Set<string>();
  /** A status may depend on those of the others, which are then the last known ones. */
  isAnswering = false;

  /** For a new process of the node `id`. `isVoter` counts only if the configuration does not have that node yet. */
  handle(id: string, isVoter = true): MemoryPeers {
    if (!this.votes.has(id)) this.votes.set(id, isVoter);
    const handle = new MemoryPeers(this, id);
    this.handles.set(id, handle);
    return handle;
  }
}

export class MemoryPeers implements Peers {
  readonly selfId: string;
  service: ReplicaService | undefined;
  /** `list` then shows what the last `refresh` learned, and otherwise the present. */
  hasStaleStatuses = false;
  /** Awaited before each call reaches the node `id`, and again before it answers. It may throw Fault. */
  transit: (id: string, call: 'status' | 'copy') => Promise<void> | void = () => undefined;
  /** Lets a test alter each piece of a copy in transit. It may throw Fault. */
  alterCopy: (bytes: Bytes, offset: number) => Bytes = (bytes) => bytes;
  /** The source of each copy that this process has opened. */
  readonly copySources: string[] = [];
  readonly #members: MemoryMembers;
  readonly #reports = new Map<string, Pick<Peer, 'isLive' | 'status'>>();

  constructor(members: MemoryMembers, selfId: string) {
    this.#members = members;
    this.selfId = selfId;
  }

  isVoter(): boolean {
    return this.#members.votes.get(this.selfId) === true;
  }

  list(): readonly Peer[] {
    return this.#others().map((id) => {
      if (!this.hasStaleStatuses && !this.#members.isAnswering) this.#note(id, this.#ask(id));
      const report = this.#reports.get(id) ?? { isLive: false, status: undefined };
      const spareBytes = report.isLive ? this.#members.spareBytes.get(id) : undefined;
      return { id, isVoter: this.#members.votes.get(id) === true, spareBytes, ...report };
    });
  }

  async refresh(): Promise<void> {
    const exchange = async (id: string) => {
      await this.transit(id, 'status');
      const answer = this.#ask(id);
      await this.transit(id, 'status');
      this.#note(id, answer);
    };
    await Promise.all(this.#others().map((id) => exchange(id).catch(() => this.#note(id, undefined))));
  }

  async openCopy(id: string, swapId: string | undefined, signal: Signal): Promise<HeldFiles> {
    const service = this.#reach(id);
    const travel = async () => {
      await this.transit(id, 'copy');
      if (signal.aborted) throw signal.reason;
      if (service === undefined || service !== this.#reach(id)) throw new Fault(`${id} is unreachable`);
      return service;
    };
    const failed = (error: unknown): never => {
      throw new Fault(`${id} cannot send a copy: ${error}`, error);
    };
    const copy = await (await travel()).exportCopy(swapId).catch(failed);
    this.copySources.push(id);
    let offset = 0;
    return {
      files: copy.files,
      next: async () => {
        await travel();
        const bytes = Uint8Array.from(await copy.next().catch(failed));
        await travel();
        offset += bytes.length;
        return this.alterCopy(bytes, offset - bytes.length);
      },
      release: () => copy.release(),
    };
  }

  serve(service: ReplicaService | undefined): void {
    this.service = service;
  }

  #others(): string[] {
    return [...this.#members.votes.keys()].filter((id) => id !== this.selfId);
  }

  #reach(id: string): ReplicaService | undefined {
    const { votes, isolated, handles } = this.#members;
    const isConnected = [this.selfId, id].every((end) => votes.has(end) && !isolated.has(end));
    return isConnected ? handles.get(id)?.service : undefined;
  }

  #ask(id: string): { status?: StoreStatus } | undefined {
    const service = this.#reach(id);
    this.#members.isAnswering = true;
    const status = service?.status();
    this.#members.isAnswering = false;
    return service && JSON.parse(JSON.stringify({ status }));
  }

  #note(id: string, answer: { status?: StoreStatus } | undefined): void {
    this.#reports.set(id, {
      isLive: answer !== undefined,
      status: (answer ?? this.#reports.get(id))?.status,
    });
  }
}
