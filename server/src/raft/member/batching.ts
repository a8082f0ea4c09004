/**
 * Batches what etcd's leader sends to its followers. For each commit it sends every follower the entry and then a commit notice,
 * and each is acknowledged. Every message wakes two servers and an etcd, which costs more than the commit itself. So while
 * commits follow each other, a notice waits for the next entry. With several commits in a period, the followers that the quorum
 * does not need get one batch per period. Occasionally a batched follower is swapped with an unbatched one, and the choice that
 * yields more commits is kept.
 *
 * Invariants
 *   -    Bytes are only delayed, entries by at most one period. Raft is safe under any delay.
 *   -    Nothing is delayed for a follower that serves a linearizable read.
 *   -    Heartbeats, votes and read indexes have another connection, and are never delayed.
 */
import type { Writable } from 'node:stream';
import { backoffMs } from '@holdfast/api/retry';
import type { EtcdTime } from '../../storage/etcd/time.ts';

export const PERIOD_MS = 15;
/**
 * How long a commit notice is held back, if the previous notice is at most this old. A standby node polls its log less often than
 * this.
 */
export const NOTICE_MS = 100;
/** With fewer commits in a period, nothing is batched in the next. */
const COMMITS_MIN = 2;
/** Once in this many periods, another follower is batched as a trial. */
const TRIAL_PERIODS = 32;
/** The weight of the last period in the moving average. */
const MEAN_WEIGHT = 0.25;
/** A message without entries has 23 bytes, with its HTTP chunk (etcd, `msgappv2_codec.go`). */
const NOTICE_BYTES = 23;
/** How a follower asks for the stream of entries, and for that of all other messages. */
const ENTRY_STREAM = 'GET /raft/stream/msgapp/';
const MESSAGE_STREAM = 'GET /raft/stream/message/';
/** How a `MsgReadIndexResp` begins (`raft.proto`). Other bytes that look the same only end a wait. */
const READ_INDEX = Buffer.of(0x08, 16, 0x10);
const NEVER = Number.NEGATIVE_INFINITY;

type Stream = {
  readonly pin: string;
  readonly socket: Writable;
  isBatched: boolean;
  /** Commit notices in this period. */
  notices: number;
  noticeAt: number;
  readAt: number;
  /** Defined while bytes wait. */
  stopTimer?: (() => void) | undefined;
};

type Parts = {
  readonly time: EtcdTime;
  /** Whether this node writes. A writer on another node would wait for each notice. */
  isActive(): boolean;
  /** Whether this node and the nodes `pins` are a majority of the voters. */
  isQuorum(pins: readonly string[]): boolean;
};

export class Batching {
  readonly #parts: Parts;
  /** The followers' streams, with the batched ones first. */
  #streams: readonly Stream[] = [];
  #isCounting = false;
  #period = 0;
  #meanCommits = 0;
  #swaps = 0;
  /** The streams that are swapped for this period. */
  #trial: readonly Stream[] | undefined;
  /** Consecutive choices under which commits stalled. Each doubles the number of periods in which no follower is batched. */
  #stalls = 0;
  #resumeAt = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Returns a replacement for `socket.write`, for the response to `request` from the node `pin`. Undefined if none is needed. */
  writerFor(request: Buffer, pin: string, socket: Writable): ((chunk: Buffer) => boolean) | undefined {
    const start = request.toString('latin1', 0, MESSAGE_STREAM.length);
    if (start === MESSAGE_STREAM) {
      return (chunk) => {
        if (chunk.includes(READ_INDEX)) this.#noteRead(pin);
        return socket.write(chunk);
      };
    }
    if (!start.startsWith(ENTRY_STREAM)) return undefined;
    const stream = { pin, socket, isBatched: false, notices: 0, noticeAt: NEVER, readAt: NEVER };
    this.#streams = [stream, ...this.#streams];
    socket.once('close', () => {
      this.#streams = this.#streams.filter((other) => other !== stream);
    });
    return (chunk) => this.#write(stream, chunk);
  }

  #write(stream: Stream, chunk: Buffer): boolean {
    const { time, isActive } = this.#parts;
    const { socket } = stream;
    const isNotice = chunk.length === NOTICE_BYTES;
    const now = time.now();
    const awaitsEntry = isNotice && isActive() && now - stream.noticeAt < NOTICE_MS;
    if (isNotice) {
      stream.notices += 1;
      stream.noticeAt = now;
      if (!this.#isCounting && isActive()) this.#begin();
    }
    const waits = (awaitsEntry || stream.isBatched) && now - stream.readAt >= NOTICE_MS;
    if (waits && stream.stopTimer === undefined) {
      socket.cork();
      stream.stopTimer = time.after(NOTICE_MS, () => flush(stream));
    }
    const canWriteMore = socket.write(chunk);
    if (!waits || !canWriteMore) flush(stream);
    return canWriteMore;
  }

  /**
   * Stops delaying for a follower that serves a read. That lasts a while, because the notice that the read needs may be written a
   * moment later.
   */
  #noteRead(pin: string): void {
    for (const stream of this.#streams.filter((each) => each.pin === pin)) {
      stream.readAt = this.#parts.time.now();
      flush(stream);
    }
  }

  #begin(): void {
    this.#isCounting = true;
    this.#parts.time.after(PERIOD_MS, () => this.#end());
  }

  #end(): void {
    const commits = Math.max(0, ...this.#streams.map(({ notices }) => notices));
    if (this.#streams.some(({ isBatched }) => isBatched)) this.#review(commits);
    const live = this.#streams.filter(({ notices }) => notices > 0);
    for (const stream of this.#streams) {
      if (stream.isBatched) flush(stream);
      stream.isBatched = false;
      stream.notices = 0;
    }
    this.#isCounting = false;
    if (commits < COMMITS_MIN || !this.#parts.isActive()) return;
    this.#period += 1;
    for (const stream of this.#period < this.#resumeAt ? [] : live) {
      const prompt = live.filter((other) => other !== stream && !other.isBatched);
      stream.isBatched = this.#parts.isQuorum(prompt.map(({ pin }) => pin));
    }
    this.#begin();
  }

  /** Evaluates the choice of the period that has ended. */
  #review(commits: number): void {
    if (this.#trial !== undefined) {
      if (commits < this.#meanCommits) this.#swap(this.#trial);
      this.#trial = undefined;
    } else if (commits < COMMITS_MIN) {
      this.#swap(this.#nextPair());
      this.#resumeAt = this.#period + backoffMs(this.#stalls++, 1, TRIAL_PERIODS);
    } else {
      this.#stalls = 0;
      this.#meanCommits += MEAN_WEIGHT * (commits - this.#meanCommits);
      if (this.#period % TRIAL_PERIODS !== 0) return;
      this.#trial = this.#nextPair();
      this.#swap(this.#trial);
    }
  }

  /** The next pair to try. It cycles through all pairs of a batched and an unbatched stream. */
  #nextPair(): readonly Stream[] {
    const others = this.#streams.filter(({ isBatched }) => !isBatched);
    const pairs = this.#streams.flatMap((one) => (one.isBatched ? others.map((other) => [one, other]) : []));
    return pairs[this.#swaps++ % pairs.length] ?? [];
  }

  /** Exchanges the positions of two streams. Does nothing if one has been closed. */
  #swap(pair: readonly Stream[]): void {
    const open = this.#streams.filter((stream) => pair.includes(stream));
    this.#streams = this.#streams.map((stream) => (pair.includes(stream) && open.pop()) || stream);
  }
}

function flush(stream: Stream): void {
  stream.stopTimer?.();
  stream.stopTimer = undefined;
  stream.socket.uncork();
}
