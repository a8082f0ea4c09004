/**
 * Batches what etcd's leader sends to its followers. For each commit it sends every follower the entry and then a commit notice,
 * and each is answered. Every message wakes two servers and an etcd, which costs more than the commit itself. So while commits
 * follow each other closely, a notice waits for the next entry, and the followers that the quorum does not need get one batch in
 * each period. Now and then one of them changes places with another, and the choice with more commits stays.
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
const TRIAL_PERIODS = 32;
/** The part of the mean that the last period makes. */
const MEAN_WEIGHT = 0.25;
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
  /** The first are batched. */
  #streams: readonly Stream[] = [];
  #state: 'idle' | 'counting' | 'batching' = 'idle';
  #period = 0;
  #meanCommits = 0;
  #swaps = 0;
  /** The streams that have changed places for this period. */
  #trial: readonly Stream[] | undefined;
  /** Choices in a row with which the commits stopped. After each, no follower is batched for twice as many periods. */
  #stalls = 0;
  #resumeAt = 0;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Returns what takes the place of `socket.write` for the stream of entries to the node `pin`. */
  writerTo(pin: string, socket: Writable): (chunk: Buffer) => boolean {
    const stream = { pin, socket, isBatched: false, notices: 0 };
    this.#streams = [stream, ...this.#streams];
    socket.once('close', () => {
      this.#streams = this.#streams.filter((other) => other !== stream);
    });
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
    const commits = Math.max(0, ...this.#streams.map(({ notices }) => notices));
    if (this.#streams.some(({ isBatched }) => isBatched)) this.#review(commits);
    const live = this.#streams.filter(({ notices }) => notices > 0);
    for (const stream of this.#streams) {
      stream.socket.uncork();
      stream.isBatched = false;
      stream.notices = 0;
    }
    this.#state = 'idle';
    if (commits < COMMITS_MIN || !this.#parts.isActive()) return;
    this.#period += 1;
    for (const stream of this.#period < this.#resumeAt ? [] : live) {
      const prompt = live.filter((other) => other !== stream && !other.isBatched);
      stream.isBatched = this.#parts.isQuorum(prompt.map(({ pin }) => pin));
    }
    this.#begin('batching');
  }

  /** Judges the choice of the period that has ended. */
  #review(commits: number): void {
    if (this.#trial !== undefined) {
      if (commits < this.#meanCommits) this.#swap(this.#trial);
      this.#trial = undefined;
    } else if (commits < COMMITS_MIN) {
      this.#swap(this.#nextPair());
      this.#resumeAt = this.#period + Math.min(TRIAL_PERIODS, 2 ** this.#stalls++);
    } else {
      this.#stalls = 0;
      this.#meanCommits += MEAN_WEIGHT * (commits - this.#meanCommits);
      if (this.#period % TRIAL_PERIODS !== 0) return;
      this.#trial = this.#nextPair();
      this.#swap(this.#trial);
    }
  }

  /** Each pair of a batched stream and another in turn. */
  #nextPair(): readonly Stream[] {
    const others = this.#streams.filter(({ isBatched }) => !isBatched);
    const pairs = this.#streams.flatMap((one) => (one.isBatched ? others.map((other) => [one, other]) : []));
    return pairs[this.#swaps++ % pairs.length] ?? [];
  }

  /** Does nothing if one of the two has been closed. */
  #swap(pair: readonly Stream[]): void {
    const open = this.#streams.filter((stream) => pair.includes(stream));
    this.#streams = this.#streams.map((stream) => (pair.includes(stream) && open.pop()) || stream);
  }
}
