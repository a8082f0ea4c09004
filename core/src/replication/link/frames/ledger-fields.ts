/** Frame fields for ledger values. The high-volume ones have their own encoders, which are faster than a `struct`. */
import { FRAME_KEY_BYTES_MAX, SHIP_RECORDS_MAX } from '../../../base/limits.ts';
import type { Entry } from '../../../storage/engine/engine.ts';
import type { EncodedRecord, Epoch, Head } from '../../../storage/ledger/ledger.ts';
import { type Field, hash, list, number, struct, text, textUpTo } from './fields.ts';

const NAMES_MAX = 256;
const NAME_BYTES_MAX = 64;

export const EPOCH_ID = { counter: number, id: text };
export const WAL_POINT = { epoch: struct(EPOCH_ID), index: number };

export const EPOCH: Field<Epoch> = struct({
  ...EPOCH_ID,
  clusterId: text,
  fromIndex: number,
  fromHash: hash,
  time: number,
});

export const HEAD: Field<Head> = struct({
  ...WAL_POINT,
  hash,
  root: hash,
  sharedRoot: hash,
  localRoot: hash,
  time: number,
});

/** A list of names of features or mount types. */
export const NAMES = list(NAMES_MAX, textUpTo(NAME_BYTES_MAX));

export const WAL_ENTRIES = list<EncodedRecord>(SHIP_RECORDS_MAX, {
  write: (to, entry) => to.number(entry.index).hash(entry.hash).bytes(entry.bytes),
  read: (from) => ({ index: from.number(), hash: from.hash(), bytes: from.bytes() }),
});

export const ENTRY: Field<Entry> = {
  write: (to, { key, value }) => to.text(key).bytes(value),
  read: (from) => ({ key: from.text(FRAME_KEY_BYTES_MAX), value: from.bytes() }),
};
