/** Reads commits from etcd. Every range names both of its ends, because etcd walks a whole range whatever its limit. */
import { messageOf } from '@holdfast/api/values';
import type { Bytes } from '@holdfast/core/base/bytes';
import type { LogConsistency, LogPage } from '@holdfast/core/cluster/replica/commit-log';
import { DamagedData } from '@holdfast/core/storage/engine/engine';
import { type KeyValue, type Request, revisionOf } from '../../storage/etcd/api.ts';
import type { EtcdClient } from '../../storage/etcd/client.ts';
import { writerRowIn } from '../../storage/etcd/writer.ts';
import { type LogBounds, MalformedWriterRow } from '../../storage/writer-row.ts';
import { boundsIn } from './format.ts';
import {
  commitKey,
  decodeStored,
  INLINE_BYTES_MAX,
  PART_BYTES,
  partKey,
  type StoredCommit,
  WRITER_KEY,
} from './keys.ts';

/** Options for a read. An election takes a second, so a read that waits much longer has no quorum. */
const READ = { timeoutMs: 2500, repeatable: true, repeatAfterMs: 300 } as const;
/** etcd holds several copies of a response while it sends it. */
const RESPONSE_BYTES_MAX: number = 2 * 1024 * 1024;

/** The member that responded lacks a commit that it claims to have, or has a malformed key. */
export class DamagedLog extends DamagedData {}

type Found = { readonly bounds: LogBounds; readonly kvs: readonly KeyValue[]; readonly revision: number };
type Part = { readonly sequence: number; readonly index: number; readonly bytes: number };

export class LogReader {
  readonly #client: EtcdClient;

  constructor(client: EtcdClient) {
    this.#client = client;
  }

  /**
   * Returns the commits from sequence `from` on, up to about `bytesMax`, with the log's bounds. Returns no commits if the log
   * does not contain `from`. Throws DamagedLog.
   */
  async read(from: number, bytesMax: number, consistency: LogConsistency): Promise<LogPage> {
    const count = Math.max(1, Math.floor(Math.min(bytesMax, RESPONSE_BYTES_MAX) / INLINE_BYTES_MAX));
    const found = await this.#range({ key: commitKey(from), rangeEnd: commitKey(from + count) }, consistency);
    if (!has(found.bounds, from)) return { ...found.bounds, commits: [] };
    const stored = storedIn(found.kvs, from, Math.min(count, found.bounds.last + 1 - from), bytesMax);
    const parts = stored.map((): Bytes[] => []);
    for (const batch of partBatches(stored, from)) {
      const [first, last] = [batch[0], batch.at(-1)] as [Part, Part]; // No batch is empty.
      const range = {
        key: partKey(first.sequence, first.index),
        rangeEnd: partKey(last.sequence, last.index + 1),
      };
      // The parts of a commit never change, so any later revision has them until they are trimmed.
      const { bounds, kvs } = await this.#range(range, 'local', found.revision);
      if (!has(bounds, from)) return { ...bounds, commits: [] };
      for (const [i, { sequence, index, bytes }] of batch.entries()) {
        const value = valueAt(kvs[i], partKey(sequence, index));
        if (value?.length !== bytes) throw new DamagedLog(`commit ${sequence} of the Raft log is incomplete`);
        parts[sequence - from]?.push(value);
      }
    }
    return {
      ...found.bounds,
      commits: stored.map(({ inline }, i) => inline ?? Buffer.concat(parts[i] ?? [])),
    };
  }

  /** Reads the range and the log's bounds at one revision. etcd serves it by its read index, without a Raft entry. */
  async #range(range: Request<'range'>, consistency: LogConsistency, revisionMin = 0): Promise<Found> {
    const ranges = [{ key: WRITER_KEY }, range];
    const response = await (consistency === 'latest'
      ? this.#client.txn({ success: ranges.map((each) => ({ range: each })) }, READ)
      : this.#client.ranges(ranges, { ...READ, revisionMin }));
    const [writer = [], kvs = []] = response.responses.map((result) => result.range?.kvs);
    try {
      return { bounds: boundsIn(writerRowIn(writer[0])), kvs, revision: revisionOf(response) };
    } catch (error) {
      throw error instanceof MalformedWriterRow ? new DamagedLog(messageOf(error)) : error;
    }
  }
}

function has({ oldest, last }: LogBounds, sequence: number): boolean {
  return sequence >= oldest && sequence <= last;
}

function valueAt(row: KeyValue | undefined, key: Buffer): Bytes | undefined {
  return row !== undefined && key.equals(row.key) ? row.value : undefined;
}

/** The first of `count` commits, and those that fit into `bytesMax` with it. */
function storedIn(
  kvs: readonly KeyValue[],
  from: number,
  count: number,
  bytesMax: number,
): readonly StoredCommit[] {
  const all: StoredCommit[] = [];
  for (let i = 0, bytes = 0; i < count; i++) {
    const value = valueAt(kvs[i], commitKey(from + i));
    const stored = value && decodeStored(value);
    if (stored === undefined)
      throw new DamagedLog(`commit ${from + i} of the Raft log is missing or malformed`);
    bytes += stored.bytes;
    if (i > 0 && bytes > bytesMax) break;
    all.push(stored);
  }
  return all;
}

/** The parts of these commits, by response. They are listed lazily, because a damaged size may be huge. */
function* partBatches(stored: readonly StoredCommit[], from: number): Iterable<readonly Part[]> {
  let batch: Part[] = [];
  let batchBytes = 0;
  for (const [i, commit] of stored.entries()) {
    for (let index = 0; commit.inline === undefined && index * PART_BYTES < commit.bytes; index++) {
      const bytes = Math.min(PART_BYTES, commit.bytes - index * PART_BYTES);
      if (batchBytes + bytes > RESPONSE_BYTES_MAX) {
        yield batch;
        [batch, batchBytes] = [[], 0];
      }
      batch.push({ sequence: from + i, index, bytes });
      batchBytes += bytes;
    }
  }
  if (batch.length > 0) yield batch;
}
