/** The primary's side of one admitted connection. */

import { messageOf } from '@holdfast/api/values';
import type { Bytes } from '../../../base/bytes.ts';
import type { Signal } from '../../../base/env.ts';
import {
  HEARTBEAT_MS,
  HTTP_REQUESTS_IN_FLIGHT_MAX,
  LINK_SILENCE_MS_MAX,
  SYNC_QUESTIONS_MAX,
} from '../../../base/limits.ts';
import { Mutex } from '../../../base/mutex.ts';
import { Refusal } from '../../../base/refusal.ts';
import { createScope, type Scope } from '../../../base/scope.ts';
import type { Json } from '../../../model/logical/request.ts';
import { ALL_MOUNTS, heldMounts, intersection, sameMounts } from '../../../model/mounts/mount-set.ts';
import { MalformedFrame } from '../../link/frames/wire.ts';
import { StrandedRequests } from '../../skeleton/stranded/requests.ts';
import { VerificationRequests } from '../../sync/verification.ts';
import { CallBodies } from '../call-bodies.ts';
import type { LinkedCluster, PerformanceDeps } from '../deps.ts';
import { mountsFor } from '../filters.ts';
import type { Call, Channel, EpochReport, Follow, Frame, Hello, Ping } from '../frames.ts';
import { MemberExchange, type SetMember } from '../members.ts';
import { isPaused, openLink } from '../paused-links.ts';
import { RisingIndex } from '../rising-index.ts';
import { PERFORMANCE_TEXT } from '../texts.ts';
import { Shipper } from './shipper.ts';
import type { Source } from './source.ts';

/** Repair requests and check requests that may wait. A secondary sends no more. */
const QUEUED_REQUESTS_MAX = 2 * SYNC_QUESTIONS_MAX;

const PAUSE_POLL_MS = 250;

export type SessionParts = {
  readonly deps: PerformanceDeps;
  readonly source: Source;
  readonly addresses: () => readonly string[];
  readonly successors: () => readonly string[];
  readonly members: () => readonly SetMember[];
  /** Ends before the session sends anything. */
  readonly connected: () => Promise<void>;
  readonly pinged: (ping: Ping) => Promise<void>;
};

export type SessionView = {
  readonly hello: Hello;
  readonly connected: boolean;
  /** The last ping, and its Unix time in ms. */
  readonly heartbeat: (Ping & { readonly time: number }) | undefined;
  readonly lastHeardMonotonic: number;
  /** The secondary has the changes up to this index; undefined before its first ack. */
  readonly applied: number | undefined;
  readonly pinned: number | undefined;
  readonly drSecondaries: readonly LinkedCluster[];
};

export class Session {
  readonly hello: Hello;
  readonly applied: RisingIndex = new RisingIndex(-1);
  readonly stranded: StrandedRequests;
  readonly #members = new MemberExchange();
  readonly #parts: SessionParts;
  readonly #channel: Channel;
  readonly #scope: Scope;
  readonly #shipper: Shipper;
  readonly #bodies: CallBodies;
  readonly #verification: VerificationRequests;
  readonly #requests = new Mutex();
  #queued = 0;
  #calls = 0;
  #isPaused = true;
  #heartbeat: SessionView['heartbeat'];
  #lastHeard: number;
  #failure: unknown;

  constructor(parts: SessionParts, channel: Channel, hello: Hello, parent: Signal) {
    this.hello = hello;
    this.#parts = parts;
    this.#channel = channel;
    this.#scope = createScope(parent);
    this.#shipper = new Shipper(parts.deps, parts.source, channel, hello, this.#scope.signal);
    this.stranded = new StrandedRequests((frame) => this.#send(frame), parts.deps.env.timers, this.signal);
    this.#bodies = new CallBodies(parts.deps.env, (frame) => this.#send(frame));
    this.#verification = new VerificationRequests(parts.deps.barrier.ledger.integrity);
    this.#lastHeard = parts.deps.env.clock.monotonic();
  }

  get signal(): Signal {
    return this.#scope.signal;
  }

  /** Ends with the connection, and throws what ended it. */
  async run(follow: Follow): Promise<void> {
    const { position, keyring } = follow;
    try {
      await this.#parts.connected();
      await this.#open(follow);
      this.#queue(async () => {
        while (this.#isPaused) {
          await this.#parts.deps.env.timers.sleep(PAUSE_POLL_MS, this.signal);
          await this.#open(follow);
        }
        await this.#keepKeys(keyring);
        await this.#shipper.begin(position);
        this.#spawn((signal) => this.#shipper.stream(signal));
        this.#spawn((signal) => this.#checkRegularly(signal));
      });
      for (;;) {
        const frame = await this.#channel.receiveWithin(LINK_SILENCE_MS_MAX);
        if (frame === undefined) break;
        await this.#take(frame);
      }
      if (this.#failure !== undefined) throw this.#failure;
    } finally {
      this.close();
      await this.#scope.end();
    }
  }

  close(): void {
    this.#channel.close();
  }

  /** This cluster has stopped being the primary. The secondary closes the connection when it has read that. */
  async tellStopped(report: EpochReport): Promise<void> {
    if (this.signal.aborted) return;
    this.#spawn(() => this.#send(report));
    await this.#parts.deps.env.timers.sleep(HEARTBEAT_MS, this.signal).catch(() => undefined);
  }

  view(): SessionView {
    return {
      hello: this.hello,
      connected: !this.#scope.signal.aborted,
      heartbeat: this.#heartbeat,
      lastHeardMonotonic: this.#lastHeard,
      applied: this.applied.value < 0 ? undefined : this.applied.value,
      pinned: undefined,
      drSecondaries: this.#members.received[0]?.drSecondaries ?? [],
    };
  }

  async #take(frame: Frame): Promise<void> {
    const { deps, source, addresses, successors, members, pinged } = this.#parts;
    const { clock } = deps.env;
    this.#lastHeard = clock.monotonic();
    switch (frame.kind) {
      case 'ping': {
        const time = Math.floor(clock.now());
        this.#heartbeat = { ...frame, time };
        deps.barrier.addEncryptions(frame.encryptions);
        const facts = {
          time,
          lastShared: source.lastShared.value,
          addresses: addresses(),
          successors: successors(),
          verified: this.#verification.answer(frame.verifyRequest),
          isPaused: this.#isPaused,
        };
        await this.#send({ kind: 'pong', sent: frame.sent, ...facts });
        await this.#members.offer(members(), (changed) => this.#send(changed));
        return pinged(frame);
      }
      case 'members':
        return this.#members.take(frame);
      case 'stranded-answer':
        return this.stranded.deliver(frame.rows);
      case 'ack':
        this.applied.raise(Math.min(frame.index, deps.barrier.ledger.head().index));
        // The writer of a filter waits there for secondaries of both kinds.
        return deps.dr.wake();
      case 'part':
        return this.#bodies.takePart(frame);
      case 'call':
        // The call waits at the node's gate during a role change, which waits for this session. So it is no task of the scope.
        return void this.#answer(frame).catch((error: unknown) => this.#fail(error));
      case 'check-request':
        return this.#queue(() => this.#shipper.check());
      case 'nodes-request':
      case 'fetch-request':
      case 'range-request':
        return this.#queue(() => this.#shipper.serve(frame));
      default:
        throw new MalformedFrame(`unexpected ${frame.kind}`);
    }
  }

  async #open(follow: Follow): Promise<void> {
    this.#isPaused = !(await openLink(this.#parts.deps, this.hello, follow));
  }

  /** The secondary is about to take this cluster's set keyring, and keeps its data of the mounts that this cluster lacks. */
  async #keepKeys(keyring: Bytes): Promise<void> {
    const { barrier } = this.#parts.deps;
    if (keyring.length === 0 || sameMounts(await barrier.read(heldMounts), ALL_MOUNTS)) return;
    await barrier.transact((tx) => barrier.adoptSetKeys(tx, keyring));
  }

  async #checkRegularly(signal: Signal): Promise<void> {
    for (;;) {
      await this.#shipper.check();
      await this.#parts.deps.env.timers.sleep(HEARTBEAT_MS, signal);
    }
  }

  async #answer(call: Call): Promise<void> {
    const body = await this.#bodies.decode(call);
    this.#calls += 1;
    const outcome = await this.#outcomeOf(call.name, body).finally(() => {
      this.#calls -= 1;
    });
    const index = this.#parts.source.lastShared.value;
    await this.#bodies.send({
      kind: 'reply',
      id: call.id,
      index,
      status: outcome.status,
      body: await this.#bodies.encode(outcome.body),
    });
  }

  async #outcomeOf(name: string, body: Json): Promise<{ readonly status: number; readonly body: Json }> {
    const { barrier, env, performanceHooks } = this.#parts.deps;
    const { secondaryId } = this.hello;
    try {
      if (await barrier.read((tx) => isPaused(tx, secondaryId)))
        throw new Refusal(503, PERFORMANCE_TEXT.pausedByPrimary);
      if (this.#calls > HTTP_REQUESTS_IN_FLIGHT_MAX) throw new Refusal(503, PERFORMANCE_TEXT.tooManyCalls);
      if (performanceHooks === undefined) throw new Refusal(501, 'this primary serves no calls');
      const mounts = await barrier.read(async (tx) =>
        intersection(await mountsFor(tx, secondaryId), await heldMounts(tx)),
      );
      return { status: 200, body: await performanceHooks.serveCall({ name, body, secondaryId, mounts }) };
    } catch (error) {
      if (error instanceof Refusal)
        return {
          status: error.status,
          body: { errors: error.errors, ...(error.body && { with: error.body }) },
        };
      const fields = { secondary: secondaryId, call: name, error: messageOf(error) };
      env.log.named('replication').write('error', 'a call of a performance secondary failed', fields);
      return { status: 500, body: { errors: ['internal error on the performance primary'] } };
    }
  }

  #send(frame: Frame): Promise<void> {
    return this.#channel.sendWithin(frame, LINK_SILENCE_MS_MAX);
  }

  #queue(work: () => Promise<void>): void {
    if (++this.#queued > QUEUED_REQUESTS_MAX) throw new MalformedFrame('too many requests at once');
    this.#spawn(async (signal) => {
      await this.#requests.run(async () => {
        this.#queued -= 1;
        if (!signal.aborted && this.#failure === undefined) await work().catch((error) => this.#fail(error));
      });
    });
  }

  #spawn(task: (signal: Signal) => Promise<void>): void {
    this.#scope.run(task, (error) => this.#fail(error));
  }

  #fail(error: unknown): void {
    this.#failure ??= error;
    this.close();
  }
}

/** The secondary's last reported lag, plus the time since a lost connection's last ping. */
export function lagMsOf({ connected, heartbeat }: SessionView, now: number): number | undefined {
  if (heartbeat?.lagMs === undefined) return undefined;
  return heartbeat.lagMs + (connected ? 0 : Math.max(0, now - heartbeat.time));
}
