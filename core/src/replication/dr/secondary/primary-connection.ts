/**
 * One connection to the primary, seen from a secondary. One task reads and dispatches frames, another sends pings. What
 * the frames mean for the secondary's data is up to a `FrameHandler`.
 */

import { assert } from '../../../base/assert.ts';
import type { Bytes } from '../../../base/bytes.ts';
import type { Env, Signal } from '../../../base/env.ts';
import { CONNECT_MS_MAX, HEARTBEAT_MS, LINK_SILENCE_MS_MAX } from '../../../base/limits.ts';
import { Fault } from '../../../base/refusal.ts';
import { createScope, orAborted, type Scope } from '../../../base/scope.ts';
import type { Head, Ledger } from '../../../storage/ledger/ledger.ts';
import { MalformedFrame } from '../../link/frames/wire.ts';
import type { StrandedRows } from '../../skeleton/stranded/rows.ts';
import { type SyncClient, SyncRequests } from '../../sync/client.ts';
import type { FileRequest } from '../../sync/file-frames.ts';
import type { SyncRequest } from '../../sync/frames.ts';
import { serveTrieRequest } from '../../sync/server.ts';
import { RefusedByPrimary } from '../protocol/dial.ts';
import type { Channel, Frame, FrameOf } from '../protocol/frames.ts';
import type { Ping, Pong } from '../protocol/heartbeat.ts';
import type { FollowAnswer, Records } from '../protocol/stream.ts';
import { RecordBatch } from './record-batch.ts';

/** How many unanswered pings are remembered: more than are sent before a silent connection is closed. */
const PINGS_MAX: number = (2 * LINK_SILENCE_MS_MAX) / HEARTBEAT_MS;
const CLOSED = 'the connection to the primary ended';

export type PingFacts = Omit<Ping, 'kind' | 'sequence' | 'time'>;

/** The reader awaits each call, so no two run at once. */
export interface FrameHandler {
  pingFacts(): PingFacts;
  /** Called before each frame is handled, with the connection's total so far. */
  onBytes(bytesReceived: number): void;
  /** Resolves with whether the write lease that the pong requests is granted. */
  onPong(pong: Pong, roundTripMs: number): Promise<boolean>;
  /**
   * Resolves when the records are durable, with the number of records that are not yet applied. Since the reader waits, TCP
   * slows the primary down (R20).
   */
  onRecords(frame: Records): Promise<number>;
  /** The primary was demoted at `head`. Resolves when that is durable. */
  onSealed(head: Head): Promise<void>;
  readonly strandedRows: StrandedRows;
  /** Where the primary finds copies of its damaged entries. */
  readonly entries: Pick<Ledger, 'node' | 'fetch'>;
}

/** Responses that carry no request ID. At most one of each kind is outstanding. */
type UnnumberedResponse = FrameOf<'follow-answer' | 'bootstrap-package'>;

export class PrimaryConnection {
  readonly #env: Env;
  readonly #channel: Channel;
  readonly #handler: FrameHandler;
  readonly #scope: Scope;
  readonly #syncRequests = new SyncRequests<SyncRequest | FileRequest>((request) => this.#send(request));
  readonly #awaited = new Map<UnnumberedResponse['kind'], (response: never) => void>();
  /** When each unanswered ping was sent. A pong that is queued behind records may arrive after the next ping. */
  readonly #pings = new Map<number, number>();
  readonly #ended = Promise.withResolvers<void>();

  constructor(env: Env, channel: Channel, handler: FrameHandler, parent: Signal) {
    this.#env = env;
    this.#channel = channel;
    this.#handler = handler;
    this.#scope = createScope(parent);
    // A failure reaches whoever awaits `ended`, but nobody has to.
    this.#ended.promise.catch(() => undefined);
  }

  get sync(): SyncClient<(SyncRequest | FileRequest)['kind']> {
    return this.#syncRequests;
  }

  /** Resolves when the primary closes the connection, and rejects with the reason when this side does. */
  get ended(): Promise<void> {
    return this.#ended.promise;
  }

  start(): void {
    const close = () => this.#channel.close();
    this.#scope.signal.addEventListener('abort', close, { once: true });
    const read = async () => {
      let refusal: RefusedByPrimary | undefined;
      try {
        await this.#read();
      } catch (error) {
        if (error instanceof RefusedByPrimary) refusal = error;
        throw error;
      } finally {
        close();
        this.#syncRequests.close(refusal ?? new Fault(CLOSED));
      }
    };
    this.#scope.run(() => read().then(this.#ended.resolve, this.#ended.reject), close);
    this.#scope.run((signal) => this.#ping(signal), close);
  }

  /** Closes the connection and waits for its tasks. */
  async close(): Promise<void> {
    this.#channel.close();
    await this.#scope.end();
  }

  /** Requests the records after (`index`, `hash`). They go to `onRecords` if the result is `following`. */
  follow(index: number, hash: string): Promise<FollowAnswer> {
    return this.#request({ kind: 'follow', index, hash }, 'follow-answer');
  }

  /** Requests the root key, encrypted to `publicKey`. */
  async rootKeyFor(publicKey: Bytes): Promise<Bytes> {
    return (await this.#request({ kind: 'bootstrap-request', publicKey }, 'bootstrap-package')).sealed;
  }

  /** Bounded: a primary that is gone reads nothing, and an unbounded send would prevent the reconnect. */
  #send(frame: Frame): Promise<void> {
    return this.#channel.sendWithin(frame, LINK_SILENCE_MS_MAX);
  }

  async #request<K extends UnnumberedResponse['kind']>(request: Frame, kind: K): Promise<FrameOf<K>> {
    const response = new Promise<FrameOf<K>>((resolve) => this.#awaited.set(kind, resolve));
    await orAborted(this.#send(request), this.#scope.signal);
    const deadline = createScope(this.#scope.signal);
    const timeout = this.#env.timers.sleep(CONNECT_MS_MAX, deadline.signal).then(() => {
      throw new Fault('the primary did not respond');
    });
    const closed = this.ended.then(() => {
      throw new Fault(CLOSED);
    });
    try {
      return await Promise.race([response, timeout, closed]);
    } finally {
      await deadline.end();
    }
  }

  async #ping(signal: Signal): Promise<void> {
    const { clock, timers } = this.#env;
    for (let sequence = 1; ; sequence++) {
      this.#pings.set(sequence, clock.monotonic());
      this.#pings.delete(sequence - PINGS_MAX);
      assert(this.#pings.size <= PINGS_MAX, 'unanswered pings are bounded');
      await this.#send({ kind: 'ping', sequence, time: clock.now(), ...this.#handler.pingFacts() });
      await timers.sleep(HEARTBEAT_MS, signal);
    }
  }

  /** Records that arrive during a commit share the next one, so a slow disk builds no queue. */
  async #read(): Promise<void> {
    const batch = new RecordBatch();
    for (;;) {
      const frame = await this.#channel.receiveWithin(LINK_SILENCE_MS_MAX);
      if (frame?.kind === 'records') {
        batch.add(frame);
        if (!batch.isFull && this.#channel.connection.hasFrame()) continue;
      }
      const records = batch.take();
      if (records !== undefined) await this.#dispatch(records);
      if (frame === undefined) return;
      if (frame.kind !== 'records') await this.#dispatch(frame);
    }
  }

  async #dispatch(frame: Frame): Promise<void> {
    const handler = this.#handler;
    handler.onBytes(this.#channel.connection.bytesReceived);
    switch (frame.kind) {
      case 'pong':
        return this.#onPong(frame);
      case 'records': {
        const unapplied = await handler.onRecords(frame);
        return this.#send({ kind: 'ack', index: frame.records.at(-1)?.index ?? 0, unapplied });
      }
      case 'sealed':
        await handler.onSealed(frame.head);
        // The primary waits for this ack before it reports its demotion, because a promotion may follow at once.
        return this.#send({ kind: 'ack', index: frame.head.index });
      case 'stranded-request':
        return this.#send({
          kind: 'stranded-answer',
          rows: await handler.strandedRows(frame.prefix, frame.after),
        });
      case 'fetch-request':
        return serveTrieRequest(handler.entries, frame, (response) => this.#send(response));
      case 'follow-answer':
      case 'bootstrap-package':
        return this.#onResponse(frame);
      case 'head-answer':
      case 'nodes-answer':
      case 'entries-answer':
      case 'log-answer':
      case 'hash-answer':
      case 'checkpoint-answer':
      case 'piece-answer':
        return this.#syncRequests.deliver(frame);
      case 'refuse':
        throw new RefusedByPrimary(frame.code, frame.text);
      default:
        throw new MalformedFrame(`a primary does not send ${frame.kind}`);
    }
  }

  async #onPong(pong: Pong): Promise<void> {
    const sent = this.#pings.get(pong.sequence);
    if (sent === undefined) return;
    this.#pings.delete(pong.sequence);
    const granted = await this.#handler.onPong(pong, this.#env.clock.monotonic() - sent);
    if (granted) await this.#send({ kind: 'grant', sequence: pong.sequence });
  }

  #onResponse(response: UnnumberedResponse): void {
    const resolve = this.#awaited.get(response.kind);
    if (resolve === undefined) throw new MalformedFrame(`unsolicited ${response.kind}`);
    this.#awaited.delete(response.kind);
    // `resolve` was stored under the kind that it takes.
    resolve(response as never);
  }
}
