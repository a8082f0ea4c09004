/**
 * A client of an etcd cluster, over a list of endpoints that may change. It prefers the local member, and moves on from one
 * that is down, paused, without a leader, behind, or a learner. Every method rejects with EtcdProblem.
 */
import {
  ALARM_ACTIONS,
  type EtcdAlarm,
  type EtcdMember,
  type EtcdStatus,
  type Method,
  type Request,
  type Response,
} from './api.ts';
import { Call, type CallOptions, type Plan } from './call.ts';
import { type Endpoint, type Health, Link, type LinkOptions, type Login } from './link.ts';
import { EtcdProblem, hasReason } from './problem.ts';
import { type EtcdTime, REAL_TIME, stretched } from './time.ts';

/** Defragmentation rewrites the whole database, and compaction may delete most of it, ms. */
const MAINTENANCE_MS_MAX = 10 * 60_000;

/** Lower is better. A remote member ranks one below a local one of the same health. */
const RANKS: Readonly<Record<Health, number>> = { healthy: 0, leaderless: 4, unreachable: 8 };
const LATE_RANK = 2;
const LEARNER_RANK = 12;

export type ClientOptions = {
  readonly login?: Login;
  /** A key that the login may read. It need not exist. */
  readonly probeKey?: string;
  readonly time?: EtcdTime;
  /** Multiplies the deadlines, repetitions and probes of every call. */
  readonly multiplier?: number;
  /** Told of each call of `txn` that was answered. */
  readonly onTransaction?: (request: Request<'txn'>) => void;
};

export class EtcdClient {
  readonly time: EtcdTime;
  readonly #options: LinkOptions;
  readonly #onTransaction: ClientOptions['onTransaction'];
  readonly #calls = new Set<Pick<Call<Method>, 'fail'>>();
  #links: readonly Link[] = [];
  #avoided: readonly string[] = [];
  #closed = false;

  constructor(endpoints: readonly Endpoint[], options: ClientOptions = {}) {
    this.time = options.time ?? REAL_TIME;
    this.#onTransaction = options.onTransaction;
    this.#options = {
      time: stretched(this.time, options.multiplier ?? 1),
      login: options.login,
      probeKey: Buffer.from(options.probeKey ?? 'probe'),
    };
    this.setEndpoints(endpoints);
  }

  get endpoints(): readonly Endpoint[] {
    return this.#links.map(({ endpoint }) => endpoint);
  }

  get isClosed(): boolean {
    return this.#closed;
  }

  /** An endpoint whose name is in the list already keeps its connection and its `open`. */
  setEndpoints(endpoints: readonly Endpoint[]): void {
    if (this.#closed) return;
    const before = this.#links;
    this.#links = endpoints.map(
      (endpoint) =>
        before.find((link) => link.endpoint.name === endpoint.name) ?? new Link(endpoint, this.#options),
    );
    for (const link of before) if (!this.#links.includes(link)) link.close();
  }

  /** From now on only the calls that name one of these endpoints reach it. */
  avoid(names: readonly string[]): void {
    this.#avoided = names;
  }

  /** Serializable, at the member behind one endpoint. */
  rangeAt(
    endpoint: string,
    request: Request<'range'>,
    options: CallOptions = {},
  ): Promise<Response<'range'>> {
    return this.#at(endpoint, 'range', { ...request, serializable: true }, options);
  }

  /** Linearizable unless the request says `serializable`. */
  range(request: Request<'range'>, options: CallOptions = {}): Promise<Response<'range'>> {
    const isLocalRead = request.serializable === true;
    const links = () => this.#ranked(isLocalRead);
    return this.#call({ ...options, method: 'range', request, repeatable: true, isLocalRead, links });
  }

  /** Rejects as 'lost' if its outcome is unknown. See `CallOptions.repeatable`. */
  async txn(request: Request<'txn'>, options: CallOptions = {}): Promise<Response<'txn'>> {
    const response = await this.#atVoter('txn', request, options);
    this.#onTransaction?.(request);
    return response;
  }

  /** Serializable reads, at one revision of one member. */
  ranges(ranges: readonly Request<'range'>[], options: CallOptions = {}): Promise<Response<'txn'>> {
    const request = { success: ranges.map((range) => ({ range: { ...range, serializable: true } })) };
    const links = () => this.#ranked(false);
    return this.#call({ ...options, method: 'txn', request, repeatable: true, isLocalRead: true, links });
  }

  /** As the answering member knows them: this works without a quorum. */
  async members(options: CallOptions = {}): Promise<readonly EtcdMember[]> {
    const links = () => this.#ranked(false);
    const plan = { ...options, request: {}, repeatable: true, isLocalRead: true, links };
    return (await this.#call({ ...plan, method: 'memberList' })).members;
  }

  /** Returns the new member, and all members with it. */
  async addMember(
    peerUrl: string,
    role: 'learner' | 'voter',
    options: CallOptions = {},
  ): Promise<{ readonly member: EtcdMember; readonly members: readonly EtcdMember[] }> {
    const request = { peerUrls: [peerUrl], isLearner: role === 'learner' };
    const { member, members } = await this.#atVoter('memberAdd', request, options);
    if (member === undefined) throw new EtcdProblem('lost', 'etcd did not return the new member');
    return { member, members };
  }

  /** Refused until the learner has caught up. */
  async promoteMember(id: string, options: CallOptions = {}): Promise<void> {
    await this.#atVoter('memberPromote', { id }, options);
  }

  async removeMember(id: string, options: CallOptions = {}): Promise<void> {
    await this.#atVoter('memberRemove', { id }, options);
  }

  /** Of the member behind one endpoint. Its ID is `header.memberId`. */
  status(endpoint: string, options: CallOptions = {}): Promise<EtcdStatus> {
    return this.#at(endpoint, 'status', {}, options);
  }

  /** Asks the leader, which is behind `endpoint`, to hand over to the member `id`. */
  async moveLeader(endpoint: string, id: string, options: CallOptions = {}): Promise<void> {
    await this.#at(endpoint, 'moveLeader', { id }, options);
  }

  /**
   * Discards the history before `revision`. Resolves when the answering member has freed the space, also if an earlier call
   * began that compaction. The other members may take longer.
   */
  async compact(revision: number, options: CallOptions = {}): Promise<void> {
    await this.#atVoter(
      'compact',
      { revision, physical: true },
      { timeoutMs: MAINTENANCE_MS_MAX, ...options },
    ).catch(unlessCompacted);
  }

  /** The same at the member behind one endpoint. */
  async compactAt(endpoint: string, revision: number, options: CallOptions = {}): Promise<void> {
    await this.#at(
      endpoint,
      'compact',
      { revision, physical: true },
      { timeoutMs: MAINTENANCE_MS_MAX, ...options },
    ).catch(unlessCompacted);
  }

  /** The member answers nothing else meanwhile. */
  async defragment(endpoint: string, options: CallOptions = {}): Promise<void> {
    await this.#at(endpoint, 'defragment', {}, { timeoutMs: MAINTENANCE_MS_MAX, ...options });
  }

  async alarms(options: CallOptions = {}): Promise<readonly EtcdAlarm[]> {
    const request = { action: ALARM_ACTIONS.get };
    return (await this.#atVoter('alarm', request, { ...options, repeatable: true })).alarms;
  }

  async disarm(alarm: EtcdAlarm, options: CallOptions = {}): Promise<void> {
    await this.#atVoter(
      'alarm',
      { action: ALARM_ACTIONS.deactivate, ...alarm },
      { ...options, repeatable: true },
    );
  }

  /** Calls under way fail, and so do later ones. */
  close(): void {
    this.#closed = true;
    for (const call of this.#calls) call.fail('the etcd client is closed');
    for (const link of this.#links) link.close();
    this.#links = [];
  }

  #atVoter<M extends Method>(method: M, request: Request<M>, options: CallOptions): Promise<Response<M>> {
    return this.#call({ ...options, method, request, isLocalRead: false, links: () => this.#ranked(false) });
  }

  /** One attempt at one member. */
  async #at<M extends Method>(name: string, method: M, request: Request<M>, options: CallOptions) {
    const link = this.#links.find(({ endpoint }) => endpoint.name === name);
    if (link === undefined) throw new EtcdProblem('unavailable', `${name} is not an endpoint of the cluster`);
    return this.#call({ ...options, method, request, isLocalRead: true, once: true, links: () => [link] });
  }

  async #call<M extends Method>(plan: Plan<M>): Promise<Response<M>> {
    if (this.#closed) throw new EtcdProblem('unavailable', 'the etcd client is closed');
    const call = new Call(plan, this.#options.time);
    this.#calls.add(call);
    try {
      return await call.response;
    } finally {
      this.#calls.delete(call);
    }
  }

  /** A learner serves single serializable ranges and its status, and nothing else. */
  #ranked(learnerServes: boolean): readonly Link[] {
    const rank = (link: Link) =>
      RANKS[link.health] +
      (link.isLate ? LATE_RANK : 0) +
      (!learnerServes && link.isLearner ? LEARNER_RANK : 0) +
      (link.endpoint.local === true ? 0 : 1);
    for (const link of this.#links) link.recheck();
    return this.#links
      .filter(({ endpoint }) => !this.#avoided.includes(endpoint.name))
      .sort((a, b) => rank(a) - rank(b));
  }
}

function unlessCompacted(error: unknown): void {
  if (!hasReason(error, 'compacted')) throw error;
}
