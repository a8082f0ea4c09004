/**
 * The secondary's side of the DR protocol on one session: which frame responds to which. What the frames mean for the secondary's
 * data is up to a `FrameHandler`. The reader is the loop that receives the frames. The secondary sends a ping as its heartbeat,
 * and the primary replies with a pong, which may request a grant of the write lease. A rotation frame carries the WAL entry of a
 * root key rotation.
 */

import { assert } from '../../../base/assert.ts';
import type { Env, Signal } from '../../../base/env.ts';
import { HEARTBEAT_MS, LINK_SILENCE_MS_MAX } from '../../../base/limits.ts';
import type { Head, Ledger } from '../../../storage/ledger/ledger.ts';
import { isLaneFrame } from '../../link/frames/bulk-lane.ts';
import { MalformedFrame } from '../../link/frames/wire.ts';
import type { SendRootKeyRequest } from '../../skeleton/root-key/exchange.ts';
import { Session } from '../../skeleton/session.ts';
import type { StrandedRows } from '../../skeleton/stranded/rows.ts';
import { SyncRequests } from '../../sync/client.ts';
import type { FileRequest } from '../../sync/file-frames.ts';
import type { SyncRequest } from '../../sync/frames.ts';
import { serveTrieRequest } from '../../sync/server.ts';
import { type Dialled, DrRefusal } from '../protocol/dial.ts';
import { BULK_KINDS, type Frame, type FrameKind, type FrameOf } from '../protocol/frames.ts';
import type { GrantResult, Ping, Pong } from '../protocol/heartbeat.ts';
import type { FollowResponse, Records, Rotation } from '../protocol/stream.ts';
import { RecordBatch } from './record-batch.ts';

/** How many unanswered pings are remembered: more than are sent before a silent connection is closed. */
const PINGS_MAX: number = (2 * LINK_SILENCE_MS_MAX) / HEARTBEAT_MS;

export type PingFacts = Omit<Ping, 'kind' | 'sequence' | 'time'>;

/** The reader awaits each call, so no two run at once. With automatic failover, `onPong` may run during `onRecords`. */
export interface FrameHandler {
  pingFacts(): PingFacts;
  /** Called before each frame is handled, with the connection's total so far. */
  onBytes(bytesReceived: number): void;
  /** Resolves with whether the write lease that the pong requests is granted. */
  onPong(pong: Pong, roundTripMs: number): Promise<GrantResult>;
  /** Resolves when the WAL entries are durable, with the number of those that are not yet applied. */
  onRecords(frame: Records): Promise<number>;
  /** Runs concurrently with the reader, while the primary sends no WAL entries. Resolves when the rotation is applied. */
  onRotation(frame: Rotation): Promise<void>;
  /** The primary was demoted at `head`. Resolves when that is durable. */
  onSealed(head: Head): Promise<void>;
  readonly strandedRows: StrandedRows;
  /** Where the primary finds copies of its damaged entries. */
  readonly entries: Pick<Ledger, 'node' | 'fetch'>;
}

export class PrimaryConnection {
  readonly sync: SyncRequests<SyncRequest | FileRequest>;
  readonly #env: Env;
  readonly #session: Session<Frame>;
  readonly #handler: FrameHandler;
  readonly #batch = new RecordBatch();
  /** When each unanswered ping was sent. A pong may arrive after the next ping. */
  readonly #pings = new Map<number, number>();
  /** With automatic failover a slow disk must not hold up the grants. The reader then continues until the next batch is full. */
  #readsAhead = false;
  /** The commits that run concurrently with the reader. A failed promise is kept, so that nothing more is applied. */
  #applying: Promise<void> | undefined;
  #isRotating = false;
  #ended: Promise<void> = Promise.resolve();

  constructor(env: Env, channel: Dialled['channel'], handler: FrameHandler, parent: Signal) {
    this.#env = env;
    this.#session = new Session(env, channel, BULK_KINDS, 'primary', parent);
    this.#handler = handler;
    this.sync = this.#session.own(
      new SyncRequests<SyncRequest | FileRequest>((request) => this.#session.send(request)),
    );
  }

  /** Resolves or rejects when the session has ended, as `Session.run` does. */
  get ended(): Promise<void> {
    return this.#ended;
  }

  /** Aborted when the connection has ended. */
  get signal(): Signal {
    return this.#session.signal;
  }

  start(): void {
    this.#ended = this.#session.run(
      (frame) => this.#handleFrame(frame),
      () => this.#session.heartbeat((sequence) => this.#ping(sequence)),
    );
    // A failure reaches any caller that awaits `ended`, but awaiting it is optional.
    this.#ended.catch(() => undefined);
  }

  /** Sets how long the primary may be silent before the connection is closed. */
  limitSilence(ms: number): void {
    this.#session.silenceMsMax = ms;
  }

  /** Closes the connection and waits for its tasks. */
  async close(): Promise<void> {
    this.#session.close();
    await this.#ended.catch(() => undefined);
  }

  /** Requests the WAL entries after (`index`, `hash`). They go to `onRecords` if the result is `following`. */
  follow(index: number, hash: string): Promise<FollowResponse> {
    return this.#request({ kind: 'follow', index, hash }, 'follow-answer');
  }

  readonly askRootKey: SendRootKeyRequest = (request) => this.#session.request(request, 'root-key-answer');

  /** Throws what ended the session, such as a Divergence. */
  #request<K extends FrameKind>(request: Frame, kind: K): Promise<FrameOf<K>> {
    return this.#session.request(request, kind).catch(async (error: unknown) => {
      if (this.#session.signal.aborted) await this.#ended;
      throw error;
    });
  }

  #ping(sequence: number): Promise<void> {
    const { clock } = this.#env;
    this.#pings.set(sequence, clock.monotonic());
    this.#pings.delete(sequence - PINGS_MAX);
    assert(this.#pings.size <= PINGS_MAX, 'unanswered pings are bounded');
    return this.#session.send({ kind: 'ping', sequence, time: clock.now(), ...this.#handler.pingFacts() });
  }

  /** WAL entries that arrive during a commit share the next one, so a slow disk builds no queue. */
  async #handleFrame(frame: Frame): Promise<void> {
    if (this.#isRotating && (frame.kind === 'records' || frame.kind === 'rotation'))
      throw new MalformedFrame('WAL entries came during a rotation');
    if (frame.kind === 'rotation') this.#isRotating = true;
    if (frame.kind === 'records') this.#batch.add(frame);
    const mayGather = isLaneFrame(frame) || (frame.kind === 'records' && !this.#batch.isFull);
    if (mayGather && this.#session.connection.hasFrame()) return;
    if (frame.kind === 'pong') this.#readsAhead = (frame.failover?.settings.mode ?? 'off') !== 'off';
    if (this.#readsAhead && (frame.kind === 'pong' || mayGather)) {
      this.#applyInBackground();
      return frame.kind === 'pong' ? this.#dispatch(frame) : undefined;
    }
    if (this.#applying !== undefined) await this.#applying;
    const records = this.#batch.take();
    if (records !== undefined) await this.#dispatch(records);
    if (frame.kind !== 'records') await this.#dispatch(frame);
  }

  #applyInBackground(): void {
    let records = this.#applying === undefined ? this.#batch.take() : undefined;
    if (records === undefined) return;
    const applyAll = async () => {
      for (; records !== undefined; records = this.#batch.take()) await this.#dispatch(records);
      this.#applying = undefined;
    };
    const applying = applyAll();
    this.#applying = applying;
    this.#session.spawn(() => applying);
  }

  async #dispatch(frame: Frame): Promise<void> {
    const handler = this.#handler;
    handler.onBytes(this.#session.connection.bytesReceived);
    switch (frame.kind) {
      case 'pong':
        return this.#onPong(frame);
      case 'records': {
        const unapplied = await handler.onRecords(frame);
        return this.#session.send({ kind: 'ack', index: frame.records.at(-1)?.index ?? 0, unapplied });
      }
      case 'rotation':
        return this.#session.spawn(() => this.#onRotation(frame));
      case 'sealed':
        await handler.onSealed(frame.head);
        // The primary waits for this ack before it reports its demotion, because a promotion may follow at once.
        return this.#session.send({ kind: 'ack', index: frame.head.index });
      case 'stranded-request':
        return this.#session.respond(async () =>
          this.#session.send({
            kind: 'stranded-answer',
            rows: await handler.strandedRows(frame.prefix, frame.after),
          }),
        );
      case 'fetch-request':
        return this.#session.respond(() =>
          serveTrieRequest(handler.entries, frame, (response) => this.#session.send(response)),
        );
      case 'part':
      case 'credit':
        return;
      case 'follow-answer':
      case 'root-key-answer':
        return this.#session.deliver(frame);
      case 'head-answer':
      case 'nodes-answer':
      case 'entries-answer':
      case 'size-answer':
      case 'log-answer':
      case 'hash-answer':
      case 'checkpoint-answer':
      case 'piece-answer':
        return this.sync.deliver(frame);
      case 'refuse':
        throw new DrRefusal(frame.code, frame.text);
      default:
        throw new MalformedFrame(`a primary does not send ${frame.kind}`);
    }
  }

  async #onRotation(frame: Rotation): Promise<void> {
    await this.#handler.onRotation(frame);
    this.#isRotating = false;
    await this.#session.send({ kind: 'ack', index: frame.records.at(-1)?.index ?? 0 });
    await this.#session.send({ kind: 'rotation-taken' });
  }

  async #onPong(pong: Pong): Promise<void> {
    const sent = this.#pings.get(pong.sequence);
    if (sent === undefined) return;
    this.#pings.delete(pong.sequence);
    const granted = await this.#handler.onPong(pong, this.#env.clock.monotonic() - sent);
    if (granted)
      await this.#session.send({
        kind: 'grant',
        sequence: pong.sequence,
        isUnstored: granted === 'unstored',
      });
  }
}
