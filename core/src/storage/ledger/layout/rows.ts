/**
 * The keys and formats of a ledger's rows in the engine. docs/formats/ledger-rows.md shows them. A generation is one complete
 * copy of the data.
 *
 *   current                     which generation is the current one
 *   copy                        how far a copy into this storage is; no server starts on it
 *   g/<n>/head                  position, roots and state of generation n
 *   g/<n>/applied               on a member of a Raft cluster: its position in the commit log
 *   g/<n>/log/<16 digits>       a WAL entry and its hash
 *   g/<n>/data/<key>            a value
 *   g/<n>/index/<class>/<hex>   by SHA-256 of the key: SHA-256 of the value, then the key
 *
 * The embedded store has no index rows.
 */
import { assert } from '../../../base/assert.ts';
import { type Bytes, equalConstantTime, text, toHex, utf8 } from '../../../base/bytes.ts';
import { Fault } from '../../../base/refusal.ts';
import { slabConcat } from '../../../base/slab.ts';
import { DamagedData, type Key, type Write } from '../../engine/engine.ts';
import type { EncodedRecord, KeyClass } from '../ledger.ts';

type Sha256 = (message: Bytes) => Bytes;

const HASH_BYTES = 32;
const INDEX_DIGITS = 16;

export const CURRENT_ROW: Key = 'current';
/** Present until a copy from another storage is complete. */
export const COPY_ROW: Key = 'copy';
export const GENERATIONS: Key = 'g/';

/**
 * Returns the class of a logical key, which says where it is replicated: `shared` to all secondaries, `local` only to DR
 * secondaries, and `own` nowhere. Undefined for any other prefix.
 */
export function keyClassOf(key: Key): KeyClass | undefined {
  if (key.startsWith('shared/')) return 'shared';
  if (key.startsWith('local/')) return 'local';
  return key.startsWith('own/') ? 'own' : undefined;
}

/** Row keys of one generation. */
export class RowKeys {
  readonly generation: number;
  readonly prefix: Key;
  readonly head: Key;
  readonly applied: Key;
  readonly log: Key;
  readonly data: Key;
  readonly ownData: Key;
  readonly #index: Readonly<Record<'shared' | 'local', Key>>;

  constructor(generation: number) {
    this.generation = generation;
    this.prefix = `${GENERATIONS}${generation}/`;
    this.head = `${this.prefix}head`;
    this.applied = `${this.prefix}applied`;
    this.log = `${this.prefix}log/`;
    this.data = `${this.prefix}data/`;
    this.ownData = `${this.data}own/`;
    this.#index = { shared: `${this.prefix}index/shared/`, local: `${this.prefix}index/local/` };
  }

  logRow(index: number): Key {
    return this.log + String(index).padStart(INDEX_DIGITS, '0');
  }

  indexOfLogRow(row: Key): number {
    return Number(row.slice(this.log.length));
  }

  dataRow(key: Key): Key {
    return this.data + key;
  }

  /** Prefix of the index rows of a class. */
  index(keyClass: 'shared' | 'local'): Key {
    return this.#index[keyClass];
  }

  indexRow(keyClass: 'shared' | 'local', keyHash: string): Key {
    return this.#index[keyClass] + keyHash;
  }
}

/** Generation of a row below `g/`, or undefined when it is not one. */
export function generationOf(row: Key): number | undefined {
  const found = /^g\/(\d+)\//.exec(row);
  return found === null ? undefined : Number(found[1]);
}

/** Returns the index rows for these writes. Only writes of replicated entries have one. */
export function indexRowsOf(writes: readonly Write[], rows: RowKeys, sha256: Sha256): readonly Write[] {
  return writes.flatMap(({ key: row, value }) => {
    const key = row.startsWith(rows.data) ? row.slice(rows.data.length) : '';
    const keyClass = keyClassOf(key);
    if (keyClass !== 'shared' && keyClass !== 'local') return [];
    const keyBytes = utf8(key);
    const indexRow = rows.indexRow(keyClass, toHex(sha256(keyBytes)));
    return [{ key: indexRow, value: value && encodeIndexRow(keyBytes, sha256(value)) }];
  });
}

export function encodeIndexRow(key: Bytes, valueHash: Bytes): Bytes {
  return slabConcat(valueHash, key);
}

/** The hash of the value in an index row, as a view. Throws Fault if `row` is malformed. */
export function valueHashOf(row: Bytes): Bytes {
  if (row.length <= HASH_BYTES) throw new Fault('a row of the Merkle tree is damaged');
  return row.subarray(0, HASH_BYTES);
}

/** Encodes a log row: the WAL entry followed by its hash, so that the row can be verified on its own. */
export function encodeLogRow(bytes: Bytes, hash: Bytes): Bytes {
  assert(hash.length === HASH_BYTES, 'log row: hash of a wrong length');
  return slabConcat(bytes, hash);
}

/** Decodes a log row. Returns undefined if the WAL entry does not match its hash (R6). */
export function decodeLogRow(index: number, row: Bytes, sha256: Sha256): EncodedRecord | undefined {
  const bytes = row.subarray(0, Math.max(0, row.length - HASH_BYTES));
  const hash = sha256(bytes);
  return equalConstantTime(hash, row.subarray(bytes.length))
    ? { index, hash: toHex(hash), bytes }
    : undefined;
}

/** A placeholder for a log row whose bytes are lost. It decodes as a damaged one. */
export const LOST_LOG_ROW: Bytes = Uint8Array.of(0);

/** Encodes a JSON document, preceded by its SHA-256. */
export function encodeDocument(document: unknown, sha256: Sha256): Bytes {
  const body = utf8(JSON.stringify(document));
  return slabConcat(sha256(body), body);
}

/** The document, whose shape is what this program wrote. Throws Fault when the hash differs. */
export function decodeDocument(name: string, row: Bytes, sha256: Sha256): unknown {
  const body = row.subarray(HASH_BYTES);
  if (row.length <= HASH_BYTES || !equalConstantTime(sha256(body), row.subarray(0, HASH_BYTES))) {
    throw new DamagedData(`the row "${name}" of the ledger is damaged: its hash differs`);
  }
  return JSON.parse(text(body));
}
