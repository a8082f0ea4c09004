/**
 * Bounds etcd's memory in bytes. etcd keeps its last 5,000 Raft entries and those since its last snapshot, whatever their size.
 * So large transactions are followed by empty ones, until the average entry is small. Every limit that etcd counts in entries is
 * then a limit in bytes: its memory, the writes that wait for its database, and the WAL that it reads at a start.
 *
 * A call for each empty transaction would cost more than the data. They go to the local member's peer socket in one message, as a
 * follower forwards proposals. They change nothing, so one that is lost costs only memory.
 */
import type { Duplex } from 'node:stream';
import { messageOf } from '@holdfast/api/values';
import type { Log } from '@holdfast/core/base/env';
import { Fault } from '@holdfast/core/base/refusal';
import { encode } from '../../libraries/protobuf.ts';
import { type EtcdStatus, METHODS, type Operation, type Request } from '../../storage/etcd/api.ts';
import { sizeOf } from '../../storage/etcd/staging.ts';
import { within } from './status.ts';

/** The target for the average size of an entry. */
export const ENTRY_BYTES = 3072;
/** Entries in one message. etcd refuses writes while 5,000 wait to be applied. */
const BATCH_MIN = 256;
const BATCH_MAX = 2048;
/** The most empty entries that may be pending. More than etcd keeps would displace nothing. */
const OWED_MAX = 8192;
const RESPONSE_MS_MAX = 5000;

/** Field numbers of `raft.proto` and `raft_internal.proto`. */
const HEADER = { id: [1, 'int'] } as const;
const REQUEST = { txn: [6, () => METHODS.txn.request], header: [100, () => HEADER] } as const;
const ENTRY = { data: [4, 'bytes'] } as const;
const MESSAGE = {
  type: [1, 'int'],
  to: [2, 'id'],
  from: [3, 'id'],
  entries: [7, () => ENTRY, 'repeated'],
} as const;
const PROPOSAL = 2;

/**
 * What etcd logs for a client's transaction, so every later version applies it too. Without a comparison its failure branch
 * never runs. No call waits for this ID: real ones contain the time.
 */
const EMPTY_ENTRY = {
  data: encode(REQUEST, { txn: { failure: [{ delete: { key: Buffer.from('-') } }] }, header: { id: 1 } }),
};

type Parts = {
  readonly log: Log;
  readonly multiplier: number;
  /** The status of the local member. */
  status(): EtcdStatus | undefined;
  openPeerSocket(): Promise<Duplex>;
};

export class Padding {
  readonly #parts: Parts;
  #owed = 0;
  #isSending = false;
  #hasWarned = false;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Accounts for a transaction that etcd has answered, and sends padding if it is due. */
  follow(request: Request<'txn'>): void {
    const bytes = writtenBy(request);
    if (bytes === 0) return;
    this.#owed = Math.min(OWED_MAX, Math.max(0, this.#owed + bytes / ENTRY_BYTES - 1));
    if (this.#owed >= BATCH_MIN && !this.#isSending) void this.#send();
  }

  async #send(): Promise<void> {
    this.#isSending = true;
    try {
      while (this.#owed >= BATCH_MIN) {
        const count = Math.min(BATCH_MAX, Math.floor(this.#owed));
        await this.#propose(count);
        this.#owed -= count;
      }
      this.#hasWarned = false;
    } catch (error) {
      if (!this.#hasWarned)
        this.#parts.log.write('warn', 'cannot limit the memory of etcd; retrying', {
          reason: messageOf(error),
        });
      this.#hasWarned = true;
    }
    this.#isSending = false;
  }

  async #propose(count: number): Promise<void> {
    const status = this.#parts.status();
    if (status?.header === undefined) throw new Fault('the local member does not respond');
    const { memberId, clusterId } = status.header;
    const entries = Array.from({ length: count }, () => EMPTY_ENTRY);
    const body = encode(MESSAGE, { type: PROPOSAL, to: memberId, from: memberId, entries });
    const head = [
      'POST /raft HTTP/1.0',
      `X-Etcd-Cluster-ID: ${clusterId}`,
      `X-Server-Version: ${status.version}`,
      `Content-Length: ${body.length}`,
    ];
    const socket = await this.#parts.openPeerSocket();
    try {
      socket.write(Buffer.concat([Buffer.from(`${head.join('\r\n')}\r\n\r\n`), body]));
      // etcd 3.4 may take seconds to close the connection.
      const answer = await within(socket.take(1).toArray(), RESPONSE_MS_MAX * this.#parts.multiplier);
      const [line = ''] = answer === 'late' ? [] : answer.join('').split('\r\n');
      if (!line.includes(' 204 ')) throw new Fault(line || 'no answer');
    } finally {
      socket.destroy();
    }
  }
}

/** The bytes that a transaction writes. 0 for a read-only one, which creates no entry. */
function writtenBy({ success = [], failure = [] }: Request<'txn'>): number {
  const bytesOf = (each: Operation) => (each.txn ? writtenBy(each.txn) : each.range ? 0 : sizeOf(each));
  return [...success, ...failure].reduce((sum, each) => sum + bytesOf(each), 0);
}
