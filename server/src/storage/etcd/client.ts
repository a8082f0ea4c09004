/**
 * A client of an etcd cluster, over a list of endpoints that may change. It prefers the local member, and fails over from one
 * that is down, paused, without a leader, behind, or a learner. Every method rejects with EtcdProblem, whose kind is 'lost' if
 * the request may have taken effect.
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
import { Call, type CallOptions, type CallPlan } from './call.ts';
import { type Endpoint, type Health, Link, type LinkOptions, type Login } from './link.ts';
import { EtcdProblem, hasReason } from './problem.ts';
import { type EtcdTime, REAL_TIME, scaledTime } from './time.ts';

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
  /** Called for each `txn` that got a response. */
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
      time: scaledTime(this.time, options.multiplier ?? 1),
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

  /** Replaces the endpoints. An endpoint whose name is in the list already keeps its connection and its `open`. */
  setEndpoints(endpoints: readonly Endpoint[]): void {
    if (this.#closed) return;
    const before = this.#links;
    this.#links = endpoints.map(
      (endpoint) =>
        before.find((link) => link.endpoint.name === endpoint.name) ?? new Link(endpoint, this.#options),
    );
    for (const link of before) if (!this.#links.includes(link)) link.close();
  }

  /** Excludes these endpoints from all calls except those that name them explicitly. */
  avoid(names: readonly string[]): void {
    this.#avoided = names;
  }

  /** Reads a range serializably from the member at one endpoint. */
  rangeAt(
    endpoint: string,
    request: Request<'range'>,
    options: CallOptions = {},
  ): Promise<Response<'range'>> {
    return this.#at(endpoint, 'range', { ...request, serializable: true }, options);
  }

  /** Reads a range. The read is linearizable unless the request sets `serializable`. */
  range(request: Request<'range'>, options: CallOptions = {}): Promise<Response<'range'>> {
    const isLocalRead = request.serializable === true;
    const links = () => this.#ranked(isLocalRead);
    return this.#call({ ...options, method: 'range', request, repeatable: true, isLocalRead, links });
  }

  /** Runs a transaction. Rejects as 'lost' if its outcome is unknown. See `CallOptions.repeatable`. */
  async txn(request: Request<'txn'>, options: CallOptions = {}): Promise<Response<'txn'>> {
    const response = await this.#atVoter('txn', request, options);
    this.#onTransaction?.(request);
    return response;
  }

  /** Reads several ranges serializably, at one revision of one member. */
  ranges(ranges: readonly Request<'range'>[], options: CallOptions = {}): Promise<Response<'txn'>> {
    const request = { success: ranges.map((range) => ({ range: { ...range, serializable: true } })) };
    const links = () => this.#ranked(false);
    return this.#call({ ...options, method: 'txn', request, repeatable: true, isLocalRead: true, links });
  }

  /** Lists the members as the responding member knows them. Works without a quorum. */
  async members(options: CallOptions = {}): Promise<readonly EtcdMember[]> {
    const links = () => this.#ranked(false);
    const plan = { ...options, request: {}, repeatable: true, isLocalRead: true, links };
    return (await this.#call({ ...plan, method: 'memberList' })).members;
  }

  /** Adds a member. Returns it, and the member list that includes it. */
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

  /** Promotes a learner to voter. etcd refuses until the learner has caught up. */
  async promoteMember(id: string, options: CallOptions = {}): Promise<void> {
    await this.#atVoter('memberPromote', { id }, options);
  }

  async removeMember(id: string, options: CallOptions = {}): Promise<void> {
    await this.#atVoter('memberRemove', { id }, options);
  }

  /** Returns the status of the member at one endpoint. Its ID is `header.memberId`. */
  status(endpoint: string, options: CallOptions = {}): Promise<EtcdStatus> {
    return this.#at(endpoint, 'status', {}, options);
  }

  /** Asks the leader at `endpoint` to transfer leadership to the member `id`. */
  async moveLeader(endpoint: string, id: string, options: CallOptions = {}): Promise<void> {
    await this.#at(endpoint, 'moveLeader', { id }, options);
  }

  /**
   * Discards the history before `revision`. Resolves when the responding member has freed the space, also if an earlier call
   * began that compaction. The other members may take longer.
   */
  async compact(revision: number, options: CallOptions = {}): Promise<void> {
    await this.#atVoter(
      'compact',
      { revision, physical: true },
      { timeoutMs: MAINTENANCE_MS_MAX, ...options },
    ).catch(unlessCompacted);
  }

  /** Like `compact`, but waits for the member at one endpoint. */
  async compactAt(endpoint: string, revision: number, options: CallOptions = {}): Promise<void> {
    await this.#at(
      endpoint,
      'compact',
      { revision, physical: true },
      { timeoutMs: MAINTENANCE_MS_MAX, ...options },
    ).catch(unlessCompacted);
  }

  /** Defragments one member, which serves no other request meanwhile. */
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

  /** Closes all connections. Calls in progress fail, and so do later ones. */
  close(): void {
    this.#closed = true;
    for (const call of this.#calls) call.fail('the etcd client is closed');
    for (const link of this.#links) link.close();
    this.#links = [];
  }

  #atVoter<M extends Method>(method: M, request: Request<M>, options: CallOptions): Promise<Response<M>> {
    return this.#call({ ...options, method, request, isLocalRead: false, links: () => this.#ranked(false) });
  }

  /** Makes a single attempt at the named endpoint. */
  async #at<M extends Method>(name: string, method: M, request: Request<M>, options: CallOptions) {
    const link = this.#links.find(({ endpoint }) => endpoint.name === name);
    if (link === undefined) throw new EtcdProblem('unavailable', `${name} is not an endpoint of the cluster`);
    return this.#call({ ...options, method, request, isLocalRead: true, once: true, links: () => [link] });
  }

  async #call<M extends Method>(plan: CallPlan<M>): Promise<Response<M>> {
    if (this.#closed) throw new EtcdProblem('unavailable', 'the etcd client is closed');
    const call = new Call(plan, this.#options.time);
    this.#calls.add(call);
    try {
      return await call.response;
    } finally {
      this.#calls.delete(call);
    }
  }

  /** Orders the links, best first. A learner serves only single serializable ranges and its status. */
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
