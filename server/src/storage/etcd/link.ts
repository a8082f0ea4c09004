/**
 * The connection to one member, with its login and its health.
 *
 * etcd does not report a request that was lost with its leader, and a paused member does not respond at all. So while a request
 * is late, the link probes the member, and reports a stall if the member is silent, has no leader, or is in a new term.
 */
import type { Duplex } from 'node:stream';
import { messageOf } from '@holdfast/api/values';
import type { Method, Request, Response } from './api.ts';
import { type Channel, type Metadata, openChannel } from './grpc.ts';
import { EtcdProblem, hasReason } from './problem.ts';
import type { EtcdTime } from './time.ts';

/** A request counts as late after this long, and the member is then probed at this interval, ms. */
const PROBE_MS = 50;
/** A member counts as silent once a probe is unanswered for this long, ms. */
const SILENT_MS = 250;
/** The connection to a silent member is replaced after this long, because TCP backs off its retransmissions, ms. */
const RECONNECT_MS = 5000;
/** How often an unhealthy member is probed while other members serve, ms. */
const RECHECK_MS = 250;
/** How long a member is treated as a learner after it refused a call as one, ms. */
const LEARNER_MS = 2000;
/** How long other members are preferred to one that was late, ms. */
const LATE_MS = 2000;

export type Endpoint = {
  /** Identifies the endpoint in the list and in messages. */
  readonly name: string;
  /** On this machine: preferred while it is healthy. */
  readonly local?: boolean;
  /** If set, each connection is checked to lead to this etcd cluster. */
  readonly clusterId?: string | undefined;
} & (
  | { open(signal: AbortSignal): Promise<Duplex> }
  /** For the simulation, whose members are not reached by gRPC. */
  | { openChannel(signal: AbortSignal): Promise<Channel> }
);

export type Login = { readonly username: string; readonly password: string };

export type LinkOptions = {
  readonly time: EtcdTime;
  readonly login: Login | undefined;
  /** A key that the login may read. */
  readonly probeKey: Uint8Array;
};

export type Health = 'healthy' | 'leaderless' | 'unreachable';

/** Why an attempt has stalled. After 'new-term' the same member is worth another try. */
export type Stall = 'silent' | 'leaderless' | 'new-term';

export type Attempt<M extends Method = Method> = {
  readonly method: M;
  readonly request: Request<M>;
  /** Makes a member without a leader refuse at once. */
  readonly needsLeader: boolean;
  answered(response: Response<M>): void;
  failed(problem: EtcdProblem): void;
  /** Called when a response has become unlikely. It may still arrive. */
  stalled(why: Stall): void;
};

export type Pending = {
  /** False while the connection is being opened. */
  wasSent(): boolean;
  cancel(): void;
};

type Session = { readonly channel: Channel; readonly token: string | undefined };

type TrackedAttempt = {
  readonly attempt: Attempt;
  readonly begun: number;
  term: number;
  stall: Stall | undefined;
  cancel: (() => void) | undefined;
};

export class Link {
  readonly endpoint: Endpoint;
  readonly #options: LinkOptions;
  readonly #tracked = new Set<TrackedAttempt>();
  #session: Session | undefined;
  #opening: { readonly session: Promise<Session>; readonly abort: AbortController } | undefined;
  #health: Health = 'healthy';
  /** The newest Raft term in a response; 0 before the first. */
  #term = 0;
  #learnerUntil = Number.NEGATIVE_INFINITY;
  #lateUntil = Number.NEGATIVE_INFINITY;
  #probing: Pending | undefined;
  #probedAt = Number.NEGATIVE_INFINITY;
  #stopWatch: (() => void) | undefined;

  constructor(endpoint: Endpoint, options: LinkOptions) {
    this.endpoint = endpoint;
    this.#options = options;
  }

  get health(): Health {
    return this.#health;
  }

  get isLearner(): boolean {
    return this.#options.time.now() < this.#learnerUntil;
  }

  /** Whether the member answers probes but recently left a request unanswered. Its log may be lagging. */
  get isLate(): boolean {
    return this.#options.time.now() < this.#lateUntil;
  }

  noteLate(): void {
    this.#lateUntil = this.#options.time.now() + LATE_MS;
  }

  /** Probes an unhealthy member in the background, to see whether it has recovered. */
  recheck(): void {
    if (this.#health !== 'healthy' && this.#options.time.now() - this.#probedAt > RECHECK_MS) this.#probe();
  }

  /** Starts an attempt. Calls `answered` or `failed` once, asynchronously, unless the attempt is cancelled first. */
  start<M extends Method>(attempt: Attempt<M>): Pending {
    const { time } = this.#options;
    const tracked: TrackedAttempt = {
      attempt,
      begun: time.now(),
      term: 0,
      stall: undefined,
      cancel: undefined,
    };
    this.#tracked.add(tracked);
    this.#stopWatch ??= time.after(PROBE_MS, () => this.#watch());
    this.#send(tracked).then(
      (response) => {
        if (response !== undefined && this.#tracked.delete(tracked))
          attempt.answered(response as Response<M>);
      },
      (problem: EtcdProblem) => {
        if (this.#tracked.delete(tracked)) attempt.failed(problem);
      },
    );
    return {
      // This is a method because a getter would keep the request in memory until a full garbage collection.
      wasSent: () => tracked.cancel !== undefined,
      cancel: () => {
        if (this.#tracked.delete(tracked)) tracked.cancel?.();
      },
    };
  }

  /** Closes the connection. Attempts in progress fail. */
  close(): void {
    this.#stopWatch?.();
    this.#stopWatch = undefined;
    this.#disconnect();
  }

  /** Sends the request. Returns undefined if it was cancelled before it was sent. */
  async #send(tracked: TrackedAttempt): Promise<Response<Method> | undefined> {
    const { method, request, needsLeader } = tracked.attempt;
    let session: Session | undefined;
    try {
      session = this.#session?.channel.isOpen === true ? this.#session : await this.#connect();
      if (!this.#tracked.has(tracked)) return undefined;
      const metadata: Metadata = {
        ...(needsLeader && { hasleader: 'true' }),
        ...(session.token !== undefined && { token: session.token }),
      };
      const sent = session.channel.send(method, request, metadata);
      tracked.cancel = sent.cancel;
      tracked.term = this.#term;
      const response = await sent.response;
      this.#term = Math.max(this.#term, response.header?.term ?? 0);
      if (needsLeader) this.#health = 'healthy';
      return response;
    } catch (error) {
      throw this.#noteFailure(error, session);
    }
  }

  #noteFailure(error: unknown, session: Session | undefined): EtcdProblem {
    const problem =
      error instanceof EtcdProblem ? error : new EtcdProblem('unavailable', (error as Error).message);
    // Authentication was enabled since this session began, or its token has expired.
    const needsLogin =
      problem.reason === 'stale-token' || (problem.reason === 'no-user' && this.#options.login !== undefined);
    if (needsLogin && session !== undefined) {
      if (session === this.#session) void this.#connect().catch(() => undefined);
      return new EtcdProblem('unavailable', problem.message, 'stale-token');
    }
    if (problem.reason === 'no-leader') this.#health = 'leaderless';
    else if (problem.reason === 'learner') this.#learnerUntil = this.#options.time.now() + LEARNER_MS;
    else if (session?.channel.isOpen !== true) this.#health = 'unreachable';
    return problem;
  }

  /** Logs in again, on a new connection unless there is an open one. */
  #connect(): Promise<Session> {
    if (this.#opening !== undefined) return this.#opening.session;
    const abort = new AbortController();
    const existing = this.#session?.channel.isOpen === true ? this.#session.channel : undefined;
    this.#session = undefined;
    const session = this.#openSession(existing, abort.signal).finally(() => {
      if (this.#opening?.abort === abort) this.#opening = undefined;
    });
    this.#opening = { session, abort };
    return session;
  }

  async #openSession(existing: Channel | undefined, signal: AbortSignal): Promise<Session> {
    const { endpoint } = this;
    const channel =
      existing ??
      (await ('open' in endpoint
        ? openChannel(await endpoint.open(signal), signal)
        : endpoint.openChannel(signal)));
    signal.addEventListener('abort', () => channel.close(), { once: true });
    try {
      const { clusterId } = endpoint;
      const token = await (clusterId === undefined
        ? logIn(channel, this.#options.login)
        : logInTo(clusterId, channel, this.#options));
      signal.throwIfAborted();
      this.#session = { channel, token };
      return this.#session;
    } catch (error) {
      channel.close();
      throw error;
    }
  }

  #disconnect(): void {
    this.#opening?.abort.abort(new Error('the connection was not established in time'));
    this.#opening = undefined;
    this.#session?.channel.close();
    this.#session = undefined;
  }

  /** Checks for late attempts, and reschedules itself while any are in progress. */
  #watch(): void {
    const { time } = this.#options;
    const [oldest] = this.#tracked;
    this.#stopWatch = oldest && time.after(PROBE_MS, () => this.#watch());
    if (oldest === undefined) return;
    const now = time.now();
    if (this.#probing === undefined) {
      if (now - oldest.begun >= PROBE_MS) this.#probe();
    } else if (now - this.#probedAt > RECONNECT_MS && !this.#isDefragmenting()) {
      this.#probing.cancel();
      this.#probing = undefined;
      this.#disconnect();
    } else if (now - this.#probedAt > SILENT_MS) {
      this.#health = 'unreachable';
      this.#stall('silent', () => true);
    }
  }

  #isDefragmenting(): boolean {
    return [...this.#tracked].some(({ attempt }) => attempt.method === 'defragment');
  }

  #probe(): void {
    if (this.#probing !== undefined) return;
    this.#probedAt = this.#options.time.now();
    const ended = (problem?: EtcdProblem) => {
      this.#probing = undefined;
      if (hasReason(problem, 'no-leader')) this.#stall('leaderless', ({ attempt }) => attempt.needsLeader);
      else if (problem === undefined) {
        this.#stall('new-term', ({ attempt, term }) => attempt.needsLeader && term > 0 && term < this.#term);
      }
    };
    this.#probing = this.start({
      method: 'range',
      request: { key: this.#options.probeKey, serializable: true, countOnly: true },
      needsLeader: true,
      answered: () => ended(),
      failed: ended,
      stalled: () => undefined,
    });
  }

  #stall(why: Stall, applies: (tracked: TrackedAttempt) => boolean): void {
    for (const tracked of [...this.#tracked]) {
      if (tracked.stall === why || tracked.stall === 'new-term' || !applies(tracked)) continue;
      tracked.stall = why;
      if (this.#tracked.has(tracked)) tracked.attempt.stalled(why);
    }
  }
}

/** Authenticates and returns the token for later calls, or undefined if none is needed. */
async function logIn(channel: Channel, login: Login | undefined): Promise<string | undefined> {
  if (login === undefined) return undefined;
  try {
    const request = { name: login.username, password: login.password };
    return (await channel.send('authenticate', request, { hasleader: 'true' }).response).token;
  } catch (error) {
    if (hasReason(error, 'auth-disabled')) return undefined;
    // Whether or not the login took effect, the call that waits for it was not sent.
    if (error instanceof EtcdProblem && error.kind === 'lost')
      throw new EtcdProblem('unavailable', error.message);
    throw error;
  }
}

/** Like `logIn`, and checks the cluster ID. The member may belong to another cluster, so every error counts as 'unavailable'. */
async function logInTo(
  clusterId: string,
  channel: Channel,
  { login, probeKey }: LinkOptions,
): Promise<string | undefined> {
  try {
    const token = await logIn(channel, login);
    const request = { key: probeKey, serializable: true, countOnly: true };
    const { header } = await channel.send('range', request, token === undefined ? {} : { token }).response;
    if (header?.clusterId === clusterId) return token;
  } catch (error) {
    throw new EtcdProblem('unavailable', messageOf(error));
  }
  throw new EtcdProblem('unavailable', 'it belongs to another etcd cluster');
}
