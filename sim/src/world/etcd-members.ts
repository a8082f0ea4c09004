/**
 * A simulated etcd cluster with one member on each node. The real client runs against it. It models how elections, a lost quorum
 * and lagging members affect requests.
 */
import type { Method, Request, Response } from '@holdfast/server/storage/etcd/api';
import { EtcdClient } from '@holdfast/server/storage/etcd/client';
import type { Channel, Metadata, Sent } from '@holdfast/server/storage/etcd/grpc';
import { EtcdProblem, statusProblem } from '@holdfast/server/storage/etcd/problem';
import { EtcdModel, isReadOnly } from '@holdfast/server/storage/etcd/testing/model';
import type { EtcdTime } from '@holdfast/server/storage/etcd/time';
import type { Process } from './process.ts';
import { type Opening, SharedStore } from './shared-store.ts';

const MEMBERS = ['1', '2', '3'];
/** How long followers still forward proposals to a leader that is gone, ms. */
const ELECTION_TIMEOUT_MS = 400;
const UNAVAILABLE = 14;

export abstract class EtcdMembers extends SharedStore {
  readonly kind = 'etcd';
  protected readonly model: EtcdModel = new EtcdModel();
  /** The members that have stopped applying their log, with their revision and their pending responses. */
  readonly #lagging = new Map<string, { readonly revision: number; readonly owed: (() => void)[] }>();
  #leaderlessSince: number | undefined;

  override get serves(): boolean {
    return super.serves && this.#leaderlessSince === undefined;
  }

  protected connect({ node, process, env: { clock } }: Opening): EtcdClient {
    const time: EtcdTime = {
      now: clock.monotonic,
      after: (ms, work) => {
        // A timer that is due in a paused process can still be stopped.
        let stopped = false;
        const event = process.after(ms, () => stopped || work());
        return () => {
          stopped = true;
          this.scheduler.cancel(event);
        };
      },
    };
    const endpoints = MEMBERS.map((name) => ({
      name,
      local: node.endsWith(name),
      openChannel: async () => this.#channel(node, process, name),
    }));
    return new EtcdClient(endpoints, { time });
  }

  /** The leader is lost, and there is a new one after `ms`: an election, or a lost quorum if it is long. */
  async elect(ms: number): Promise<void> {
    if (this.#leaderlessSince !== undefined) return;
    this.#leaderlessSince = this.scheduler.now;
    await this.scheduler.sleep(ms);
    this.#leaderlessSince = undefined;
    this.model.term += 1;
  }

  /** One member applies nothing for `ms`. */
  async lag(ms: number): Promise<void> {
    if (this.#lagging.size > 0) return;
    const member = this.random.pick(MEMBERS);
    const owed: (() => void)[] = [];
    this.#lagging.set(member, { revision: this.model.revision, owed });
    await this.scheduler.sleep(ms);
    this.#lagging.delete(member);
    for (const answer of owed) answer();
  }

  compact(): void {
    this.model.compacted = this.model.revision;
  }

  #channel(node: string, process: Process, member: string): Channel {
    const session = this.session(node);
    const isThere = () => this.up && session === this.session(node);
    if (!this.up) throw new Error('connection refused');
    const pending = new Set<() => void>();
    let isOpen = true;
    const close = () => {
      isOpen = false;
      for (const fail of pending) fail();
    };
    const send = <M extends Method>(
      method: M,
      request: Request<M>,
      metadata: Metadata,
    ): Sent<Response<M>> => {
      const { promise: response, resolve, reject } = Promise.withResolvers<Response<M>>();
      const fail = () => reject(new EtcdProblem('lost', 'the connection was reset'));
      pending.add(fail);
      const back = (act: () => void) =>
        this.travel(node, () =>
          process.deliver(() => {
            if (!isThere()) return close();
            pending.delete(fail);
            act();
          }),
        );
      this.travel(node, () => {
        if (!pending.has(fail) && !this.arrivesAfterTimeout()) return;
        if (!isThere()) return back(fail);
        this.#serve(member, method, request, metadata).then(
          (answer) => back(() => resolve(answer)),
          (error: unknown) => back(() => reject(error)),
        );
      });
      return { response, cancel: () => void pending.delete(fail) };
    };
    return {
      get isOpen() {
        return isOpen;
      },
      send,
      close,
    };
  }

  /** Never settles if the request is lost with the leader. */
  async #serve<M extends Method>(member: string, method: M, request: Request<M>, { hasleader }: Metadata) {
    const { model } = this;
    const leaderlessMs = this.scheduler.now - (this.#leaderlessSince ?? Number.POSITIVE_INFINITY);
    if (hasleader && leaderlessMs > ELECTION_TIMEOUT_MS)
      throw statusProblem(UNAVAILABLE, 'etcdserver: no leader');
    if (isSerializable(method, request))
      return model.answer(method, request, this.#lagging.get(member)?.revision);
    if (this.#leaderlessSince !== undefined) return new Promise<never>(() => undefined);
    await this.scheduler.sleep(this.disk.commitTime());
    // The next leader may or may not have the entry.
    if (this.#leaderlessSince !== undefined && this.random.chance(0.5))
      return new Promise<never>(() => undefined);
    if (this.readOnly === (model.space === 'free')) model.space = this.readOnly ? 'exhausted' : 'free';
    try {
      return model.answer(method, request);
    } finally {
      const owed = this.#lagging.get(member)?.owed;
      if (owed !== undefined) await new Promise<void>((resolve) => owed.push(resolve));
    }
  }
}

function isSerializable(method: Method, request: Request<Method>): boolean {
  if (method === 'range') return (request as Request<'range'>).serializable === true;
  const txn = request as Request<'txn'>;
  return isReadOnly(txn) && (txn.success ?? []).every(({ range }) => range?.serializable === true);
}
