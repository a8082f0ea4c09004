/**
 * The base class for a performance secondary's end of one connection. It handles heartbeats and the frames common to the initial
 * copy (`RowReceiver`) and to streaming (`ChangeReceiver`).
 */

import type { Signal } from '../../../base/env.ts';
import { RefusedByPrimary } from '../../link/dial.ts';
import { dialAddress } from '../../link/enroll/address.ts';
import type { StoredKeyPair } from '../../link/enroll/credentials.ts';
import type { LinkLoad } from '../../link/frames/bulk-lane.ts';
import { MalformedFrame } from '../../link/frames/wire.ts';
import type { Receiver } from '../../skeleton/follower.ts';
import type { Session } from '../../skeleton/session.ts';
import { SyncRequests } from '../../sync/client.ts';
import type { ScanRequest, TrieRequest } from '../../sync/frames.ts';
import { newProgress, type SyncProgress } from '../../sync/progress.ts';
import type { CopySource } from '../../sync/source.ts';
import { releasedMounts } from '../departures/released.ts';
import type { PerformanceDeps } from '../deps.ts';
import { MemberExchange, ownMember } from '../members.ts';
import type { Frame, Ping, Pong } from '../protocol/frames.ts';
import { type Connected, PrimaryStopped } from './connect.ts';

/** An established connection to the primary, with what a receiver needs to use it. */
export type Contact = {
  readonly deps: PerformanceDeps;
  readonly connected: Connected;
  readonly session: Session<Frame>;
  readonly secondaryId: string;
  readonly packageKey: () => StoredKeyPair;
  /** The primary has advertised these addresses. */
  advertised(addresses: readonly string[]): Promise<void>;
};

/** Measured with the last pong. `time` is Unix time in ms. */
type Heartbeat = {
  readonly time: number;
  readonly roundTripMs: number;
  readonly clockSkewMs: number;
  readonly load: LinkLoad | undefined;
};

type Request = TrieRequest | ScanRequest;

export abstract class PerformanceReceiver implements Receiver {
  readonly connected: Connected;
  readonly signal: Signal;
  readonly members: MemberExchange = new MemberExchange();
  /** Sends requests for Merkle index nodes and entries, during a sync or to repair damaged entries. */
  readonly entries: SyncRequests<Request>;
  /** The progress of the copy that is under way. */
  abstract readonly sync: SyncProgress | undefined;
  /** Whether the primary last reported that it sends no data until an operator has decided on the paths filter. */
  abstract readonly isPaused: boolean;
  /** Whether the Merkle roots matched at the last comparison. */
  abstract readonly isVerified: boolean;
  /** The ID of the primary's root key, while this cluster's seal cannot wrap it. */
  awaitedRootKey: string | undefined;
  readonly #contact: Contact;
  #heartbeat: Heartbeat | undefined;
  #successors: readonly string[] = [];

  constructor(contact: Contact) {
    const { connected, session } = contact;
    this.connected = connected;
    this.signal = session.signal;
    this.entries = session.own(new SyncRequests<Request>((request) => session.send(request)));
    this.#contact = contact;
  }

  abstract run(): Promise<void>;

  get heartbeat(): Heartbeat | undefined {
    return this.#heartbeat;
  }

  /** The addresses of the primary's DR secondaries. */
  get successors(): readonly string[] {
    return this.#successors;
  }

  protected newSource(): CopySource<Request['kind']> {
    const { env, config } = this.#contact.deps;
    const progress = newProgress(env.clock.monotonic());
    return { primary: this.entries, progress, bytesPerSecond: config.syncBytesPerSecond ?? 0 };
  }

  /** Handles the frames that are common to every receiver. */
  protected async take(frame: Frame): Promise<void> {
    switch (frame.kind) {
      case 'nodes-answer':
      case 'entries-answer':
      case 'size-answer':
        return this.entries.deliver(frame);
      case 'members':
        return this.members.take(frame);
      case 'pong':
        return this.#takePong(frame);
      case 'part':
      case 'credit':
        return;
      case 'epoch-report':
        throw new PrimaryStopped(frame, this.connected.welcome.epoch);
      case 'refuse':
        throw new RefusedByPrimary(frame.reason, frame.isFinal);
      default:
        throw new MalformedFrame(`unexpected ${frame.kind}`);
    }
  }

  protected startPings(facts: () => Omit<Ping, 'kind' | 'sent' | keyof Heartbeat>): void {
    const { deps, session, secondaryId } = this.#contact;
    session.heartbeat(async () => {
      await this.members.offer([ownMember(deps, secondaryId)], (frame) => session.send(frame));
      const readersLack = deps.versionGate.readersLack();
      const released = await releasedMounts(deps);
      const { roundTripMs = 0, clockSkewMs = 0 } = this.#heartbeat ?? {};
      const sent = Math.floor(deps.env.clock.monotonic());
      await session.send({
        kind: 'ping',
        sent,
        roundTripMs,
        clockSkewMs: -clockSkewMs,
        readersLack,
        released,
        ...facts(),
      });
    });
  }

  #takePong({ sent, time, addresses, successors, load }: Pong): Promise<void> {
    const { clock } = this.#contact.deps.env;
    const [now, roundTripMs] = [clock.now(), Math.max(0, Math.round(clock.monotonic() - sent))];
    this.#heartbeat = { time: now, roundTripMs, clockSkewMs: Math.round(time + roundTripMs / 2 - now), load };
    this.#successors = successors.flatMap((address) => dialAddress(address) ?? []);
    return this.#contact.advertised(addresses);
  }
}
