/**
 * Serves the connection of one secondary on a performance primary: its heartbeats, its forwarded calls, and its requests for
 * data. The link to a secondary is *paused* while a failover may have lost its paths filter, until an operator decides.
 *
 * Invariant: a paused link carries no data. Requests queue until the pause ends, and calls are refused.
 */

import { messageOf } from '@holdfast/api/values';
import { type Bytes, toBase64 } from '../../../base/bytes.ts';
import { HEARTBEAT_MS, HTTP_REQUESTS_IN_FLIGHT_MAX, SYNC_REQUESTS_MAX } from '../../../base/limits.ts';
import { Refusal } from '../../../base/refusal.ts';
import type { Json } from '../../../model/logical/request.ts';
import { ALL_MOUNTS, heldMounts, intersection, sameMounts } from '../../../model/mounts/mount-set.ts';
import { holdsPackageKey } from '../../link/enroll/registry.ts';
import { MalformedFrame } from '../../link/frames/wire.ts';
import { serveRootKeyRequest } from '../../skeleton/root-key/exchange.ts';
import type { RootKeyRequest, RootKeyResponse } from '../../skeleton/root-key/frames.ts';
import { reportLostRotation } from '../../skeleton/root-key/lost-rotation.ts';
import type { Session } from '../../skeleton/session.ts';
import type { Sender } from '../../skeleton/session-table.ts';
import type { StrandedRows } from '../../skeleton/stranded/rows.ts';
import { VerificationRequests } from '../../sync/verification.ts';
import type { LinkedCluster, PerformanceDeps } from '../deps.ts';
import { mountsFor } from '../filters/filters.ts';
import { isPaused, openLink } from '../filters/paused-links.ts';
import { MemberExchange, type SetMember } from '../members.ts';
import { CallBodies } from '../protocol/call-bodies.ts';
import type { Call, EpochReport, Follow, Frame, Hello, Ping } from '../protocol/frames.ts';
import { SECONDARIES } from '../rows.ts';
import { PERFORMANCE_TEXT } from '../texts.ts';
import { FilteredFeed } from './filtered-feed.ts';
import type { ChangeSource } from './source.ts';

/** Sync requests and check requests that may wait. A secondary sends no more. */
const QUEUED_REQUESTS_MAX = 2 * SYNC_REQUESTS_MAX;

const PAUSE_POLL_MS = 250;

export type SenderParts = {
  readonly deps: PerformanceDeps;
  readonly source: ChangeSource;
  readonly addresses: () => readonly string[];
  readonly successors: () => readonly string[];
  readonly members: () => readonly SetMember[];
  /** Completes before the session sends anything. */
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

export class ChangeSender implements Sender<SessionView> {
  readonly hello: Hello;
  readonly session: Session<Frame>;
  readonly #members = new MemberExchange();
  readonly #parts: SenderParts;
  readonly #follow: Follow;
  readonly #feed: FilteredFeed;
  readonly #bodies: CallBodies;
  readonly #verification: VerificationRequests;
  #lastQueued: Promise<void> = Promise.resolve();
  #queued = 0;
  #calls = 0;
  #heartbeat: SessionView['heartbeat'];

  constructor(parts: SenderParts, session: Session<Frame>, hello: Hello, follow: Follow) {
    this.hello = hello;
    this.session = session;
    this.#parts = parts;
    this.#follow = follow;
    this.#feed = new FilteredFeed(parts.deps, parts.source, session, hello);
    this.#bodies = new CallBodies(parts.deps.env, (frame) => session.send(frame));
    this.#verification = new VerificationRequests(parts.deps.barrier.ledger.integrity);
  }

  run(): Promise<void> {
    const begin = async () => {
      await this.#parts.connected();
      this.#queue(() => this.#open());
    };
    return this.#feed.shipper.metering(() => this.session.run((frame) => this.#take(frame), begin));
  }

  readonly strandedRows: StrandedRows = async (prefix, after) =>
    (await this.session.request({ kind: 'stranded-request', prefix, after }, 'stranded-answer')).rows;

  /** Whether the secondary acknowledges `index` within `ms`. */
  holds(index: number, ms: number): Promise<boolean> {
    return this.#feed.shipper.holds(index, ms);
  }

  /** Notifies the secondary that this cluster is no longer the primary. The secondary then closes the connection. */
  async notifyStopped(report: EpochReport): Promise<void> {
    this.session.spawn(() => this.session.send(report));
    await this.#parts.deps.env.timers.sleep(HEARTBEAT_MS, this.session.signal).catch(() => undefined);
  }

  view(): SessionView {
    return {
      hello: this.hello,
      connected: !this.session.signal.aborted,
      heartbeat: this.#heartbeat,
      lastHeardMonotonic: this.session.lastHeardMonotonic,
      applied: this.#feed.shipper.acknowledged,
      pinned: undefined,
      drSecondaries: this.#members.received[0]?.drSecondaries ?? [],
    };
  }

  async #take(frame: Frame): Promise<void> {
    const { deps, source, addresses, successors, members, pinged } = this.#parts;
    switch (frame.kind) {
      case 'ping': {
        const time = Math.floor(deps.env.clock.now());
        this.#heartbeat = { ...frame, time };
        deps.barrier.addEncryptions(frame.encryptions);
        if (frame.stagedIndex > 0) deps.dr.wake();
        const facts = {
          time,
          load: this.#feed.shipper.load(this.session.throughput()),
          lastShared: source.lastShared.value,
          addresses: addresses(),
          successors: successors(),
          verified: this.#verification.answer(frame.verifyRequest),
          isPaused: !this.#feed.shipper.hasStarted && (await this.#isPaused()),
        };
        await this.session.send({ kind: 'pong', sent: frame.sent, ...facts });
        const ids = (await deps.barrier.read((tx) => SECONDARIES.list(tx))).map(({ id }) => id);
        await this.#members.offer(members(), (changed) => this.session.send(changed), ids);
        return pinged(frame);
      }
      case 'members':
        return this.#members.take(frame);
      case 'stranded-answer':
        return this.session.deliver(frame);
      case 'ack':
        this.#feed.shipper.acknowledge(frame.index);
        // A request that changed a paths filter waits on DR's signal for both DR and performance secondaries.
        return deps.dr.wake();
      case 'root-key-request':
        return this.session.send(await rootKeyFor(deps, this.hello, frame));
      case 'rotation-taken':
        return this.#feed.shipper.rotationTaken();
      case 'part':
      case 'credit':
        return;
      case 'body-part':
        return this.#bodies.takePart(frame);
      case 'call':
        // The call waits at the node's gate during a role change, which waits for this session. So it must not be one of the
        // session's tasks.
        return void this.#respond(frame).catch((error: unknown) => this.session.fail(error));
      case 'check-request':
        return this.#queue(() => this.#feed.check());
      case 'nodes-request':
      case 'fetch-request':
      case 'range-request':
      case 'scan-request':
      case 'size-request':
        return this.#queue(() => this.#feed.serve(frame));
      default:
        throw new MalformedFrame(`unexpected ${frame.kind}`);
    }
  }

  /** Waits while the link is paused, and starts the stream. */
  async #open(): Promise<void> {
    const { deps } = this.#parts;
    while ((await this.#isPaused()) || !(await openLink(deps, this.hello, this.#follow)))
      await deps.env.timers.sleep(PAUSE_POLL_MS, this.session.signal);
    await this.#keepKeys(this.#follow.keyring);
    await reportLostRotation(deps, deps.barrier.rootKeyInfo().id, this.#follow.rootKeyIds);
    await this.#feed.begin(this.#follow);
    this.session.spawn(() => this.#feed.shipper.stream());
    this.session.heartbeat(() => this.#feed.check());
  }

  #isPaused(): Promise<boolean> {
    return this.#parts.deps.barrier.read((tx) => isPaused(tx, this.hello.secondaryId));
  }

  /**
   * Adopts the keys of the secondary's keyring if this primary lacks some mounts. The secondary is about to replace its keyring
   * with this cluster's, and must still decrypt its data of those mounts.
   */
  async #keepKeys(keyring: Bytes): Promise<void> {
    const { barrier } = this.#parts.deps;
    if (keyring.length === 0 || sameMounts(await barrier.read(heldMounts), ALL_MOUNTS)) return;
    await barrier.transact((tx) => barrier.adoptSetKeys(tx, keyring));
  }

  async #respond(call: Call): Promise<void> {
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
      if (await this.#isPaused()) throw new Refusal(503, PERFORMANCE_TEXT.pausedByPrimary);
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

  /** Runs `work` concurrently with the reader, once all earlier work has succeeded. */
  #queue(work: () => Promise<void>): void {
    if (++this.#queued > QUEUED_REQUESTS_MAX) throw new MalformedFrame('too many requests at once');
    this.#lastQueued = this.#lastQueued.then(() => {
      this.#queued -= 1;
      return this.session.signal.aborted ? undefined : work();
    });
    this.session.spawn(() => this.#lastQueued);
  }
}

/** Responds to a secondary's request for the root key, if the public key in the request is registered for that secondary. */
export function rootKeyFor(
  { env, barrier }: PerformanceDeps,
  { secondaryId }: Hello,
  request: RootKeyRequest,
): Promise<RootKeyResponse> {
  return serveRootKeyRequest(env.crypto, barrier, request, async (packageKey) => {
    const enrolled = await barrier.read((tx) => SECONDARIES.find(tx, secondaryId));
    return enrolled !== undefined && holdsPackageKey(enrolled, toBase64(packageKey));
  });
}

/** Returns the secondary's last reported lag. If it is disconnected, the time since its last ping is added. */
export function lagMsOf({ connected, heartbeat }: SessionView, now: number): number | undefined {
  if (heartbeat?.lagMs === undefined) return undefined;
  return heartbeat.lagMs + (connected ? 0 : Math.max(0, now - heartbeat.time));
}
