/**
 * The requests and responses of an initial sync that copies the primary's storage files. A checkpoint is a consistent set of
 * those files. The secondary names no file: it can only ask for the next bytes (a piece) of the checkpoint that the primary has
 * taken for it, and resume that on a new connection.
 */
import { type Checkpoint, PIECE_BYTES_MAX } from '../../storage/ledger/copy/by-files.ts';
import {
  appended,
  bytes,
  checked,
  type Field,
  frame,
  list,
  number,
  type Of,
  optional,
  struct,
  text,
  textUpTo,
} from '../link/frames/fields.ts';
import { HEAD } from '../link/frames/ledger-fields.ts';

/** Enough for a terabyte in tables of 16 MiB. */
const FILES_MAX = 100_000;
const NAME_BYTES_MAX = 64;

const FILES = list(FILES_MAX, struct({ name: textUpTo(NAME_BYTES_MAX), bytes: number }));
const CHECKPOINT: Field<Checkpoint> = struct({ head: HEAD, entries: number, files: FILES });
const PIECE_BYTES = checked(number, (size) => size > 0 && size <= PIECE_BYTES_MAX, 'invalid size of a piece');

/** `format` is that of the secondary's store. */
const CHECKPOINT_REQUEST = frame(28, 'checkpoint-request', {
  id: number,
  format: number,
  /** The checkpoint of an earlier connection, and how many of its bytes have arrived. */
  resume: appended(optional(struct({ name: text, offset: number })), undefined),
});
export type CheckpointRequest = Of<typeof CHECKPOINT_REQUEST>;
/** `checkpoint` is absent if the primary has another storage engine or format, or could not take one. */
const CHECKPOINT_RESPONSE = frame(29, 'checkpoint-answer', {
  id: number,
  checkpoint: optional(CHECKPOINT),
  /** The name from `resume`, if the pieces continue from its offset. */
  name: appended(text, ''),
});

const PIECE_REQUEST = frame(30, 'piece-request', { id: number, bytes: PIECE_BYTES });
export type PieceRequest = Of<typeof PIECE_REQUEST>;
const PIECE_RESPONSE = frame(31, 'piece-answer', { id: number, piece: bytes });

export type FileRequest = CheckpointRequest | PieceRequest;
export type FileResponse = Of<typeof CHECKPOINT_RESPONSE | typeof PIECE_RESPONSE>;

export const FILE_FRAMES = [CHECKPOINT_REQUEST, CHECKPOINT_RESPONSE, PIECE_REQUEST, PIECE_RESPONSE] as const;
