/**
 * Batches what etcd's leader sends to its followers. For each commit it sends every follower the entry and then a commit notice,
 * and each is answered. Every message wakes two servers and an etcd, which costs more than the commit itself. So while commits
 * follow each other closely, a notice waits for the next entry, and the followers that the quorum does not need get one batch in
 * each period. Those are the followers without which most commits were made.
 *
 * Invariants
 *   -    Bytes are only delayed, by one period at most. Raft is safe under any delay.
 *   -    Heartbeats, votes and read indexes have another connection, and are never delayed.
 */
import type { Writable } from 'node:stream';
import type { EtcdTime } from '../../storage/etcd/time.ts';

export const PERIOD_MS = 15;
/** With fewer commits in a period, nothing is batched in the next. */
const COMMITS_MIN = 2;
/** One period in so many tries another follower. */
const TRIAL_PERIODS = 64;
/** The part of a score that the last period makes. */
const SCORE_WEIGHT = 0.25;
/** A message without entries has 23 bytes, with its HTTP chunk (etcd, `msgappv2_codec.go`). */
const NOTICE_BYTES = 23;
/** How a follower asks for the stream of entries. */
const ENTRY_STREAM = Buffer.from('GET /raft/stream/msgapp/');

type Stream = {
  readonly pin: string;
  readonly socket: Writable;
  isBatched: boolean;
  /** In this period. */
  notices: number;
  /** Commits in a period in which it is batched, and the number of the last such period. */
  score: number;
  scoredAt: number;
};

type Parts = {
  readonly time: EtcdTime;
  /** Whether this node writes. A writer on another node would wait for each notice. */
  isActive(): boolean;
  /** Whether this node and these are a majority of the voters. */
  isQuorum(pins: readonly string[]): boolean;
};

export function asksForEntries(request: Buffer): boolean {
  return ENTRY_STREAM.equals(request.subarray(0, ENTRY_STREAM.length));
}

export class Batching {
  readonly #parts: Parts;
  readonly #streams = new Set<Stream>();
  #state: 'idle' | 'counting' | 'batching' = 'idle';
  #period = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Returns what takes the place of `socket.write` for the stream of entries to the node `pin`. */
  writerTo(pin: string, socket: Writable): (chunk: Buffer) => boolean {
    const stream = {
      pin,
      socket,
      isBatched: false,
      notices: 0,
      score: Number.POSITIVE_INFINITY,
      scoredAt: -1,
    };
    this.#streams.add(stream);
    socket.once('close', () => this.#streams.delete(stream));
    return (chunk) => this.#write(stream, chunk);
  }

  #write(stream: Stream, chunk: Buffer): boolean {
    const { socket } = stream;
    const isNotice = chunk.length === NOTICE_BYTES;
    if (isNotice) stream.notices += 1;
    if (isNotice && this.#state === 'idle' && this.#parts.isActive()) this.#begin('counting');
    const waits = this.#state === 'batching' && (isNotice || stream.isBatched);
    if (waits && socket.writableCorked === 0) socket.cork();
    const hasRoom = socket.write(chunk);
    if (!waits || !hasRoom) socket.uncork();
    return hasRoom;
  }

  #begin(state: 'counting' | 'batching'): void {
    this.#state = state;
    this.#parts.time.after(PERIOD_MS, () => this.#end());
  }

  #end(): void {
    const live = [...this.#streams].filter(({ notices }) => notices > 0);
    const commits = Math.max(0, ...live.map(({ notices }) => notices));
    for (const stream of this.#streams) {
      stream.socket.uncork();
      if (stream.isBatched) {
        const isRecent = stream.scoredAt === this.#period - 1 && commits >= COMMITS_MIN;
        stream.score = isRecent ? stream.score + SCORE_WEIGHT * (commits - stream.score) : commits;
        stream.scoredAt = this.#period;
      }
      stream.isBatched = false;
      stream.notices = 0;
    }
    this.#state = 'idle';
    if (commits < COMMITS_MIN || !this.#parts.isActive()) return;
    this.#period += 1;
    this.#choose(live);
    this.#begin('batching');
  }

  #choose(live: readonly Stream[]): void {
    const isTrial = this.#period % TRIAL_PERIODS === 0;
    for (const stream of live.toSorted((a, b) => (isTrial ? a.scoredAt - b.scoredAt : b.score - a.score))) {
      const prompt = live.filter((other) => other !== stream && !other.isBatched);
      stream.isBatched = this.#parts.isQuorum(prompt.map(({ pin }) => pin));
    }
  }
}
