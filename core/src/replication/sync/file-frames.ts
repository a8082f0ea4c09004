/**
 * The requests and responses of a file copy. The secondary names no file and no offset: it can only ask for the next bytes of
 * the checkpoint that the primary has taken for it.
 */
import type { Bytes } from '../../base/bytes.ts';
import { type Checkpoint, PIECE_BYTES_MAX } from '../../storage/ledger/copy/by-files.ts';
import type { FrameTable } from '../link/frames/codec.ts';
import {
  type FrameReader,
  type FrameWriter,
  MalformedFrame,
  readHead,
  writeHead,
} from '../link/frames/wire.ts';

/** Enough for a terabyte in tables of 16 MiB. */
const FILES_MAX = 100_000;
const NAME_BYTES_MAX = 64;

/** `format` is that of the secondary's store. */
export type CheckpointRequest = {
  readonly kind: 'checkpoint-request';
  readonly id: number;
  readonly format: number;
};
/** No checkpoint: the primary has another storage engine or format, or could not take one. */
type CheckpointAnswer = {
  readonly kind: 'checkpoint-answer';
  readonly id: number;
  readonly checkpoint: Checkpoint | undefined;
};

export type PieceRequest = { readonly kind: 'piece-request'; readonly id: number; readonly bytes: number };
type PieceAnswer = { readonly kind: 'piece-answer'; readonly id: number; readonly piece: Bytes };

export type FileRequest = CheckpointRequest | PieceRequest;
export type FileResponse = CheckpointAnswer | PieceAnswer;
export type FileFrame = FileRequest | FileResponse;

export const FILE_FRAMES: FrameTable<FileFrame> = {
  'checkpoint-request': {
    number: 28,
    write: (to, { id, format }) => to.number(id).number(format),
    read: (from) => ({ kind: 'checkpoint-request', id: from.number(), format: from.number() }),
  },
  'checkpoint-answer': { number: 29, write: writeCheckpointAnswer, read: readCheckpointAnswer },
  'piece-request': {
    number: 30,
    write: (to, { id, bytes }) => to.number(id).number(bytes),
    read: readPieceRequest,
  },
  'piece-answer': {
    number: 31,
    write: (to, { id, piece }) => to.number(id).bytes(piece),
    read: (from) => ({ kind: 'piece-answer', id: from.number(), piece: from.bytes() }),
  },
};

function writeCheckpointAnswer(to: FrameWriter, { id, checkpoint }: CheckpointAnswer): void {
  to.number(id).flag(checkpoint !== undefined);
  if (checkpoint === undefined) return;
  writeHead(to, checkpoint.head);
  to.number(checkpoint.entries).list(checkpoint.files, ({ name, bytes }) => to.text(name).number(bytes));
}

function readCheckpointAnswer(from: FrameReader): CheckpointAnswer {
  return {
    kind: 'checkpoint-answer',
    id: from.number(),
    checkpoint: from.flag() ? readCheckpoint(from) : undefined,
  };
}

function readCheckpoint(from: FrameReader): Checkpoint {
  return {
    head: readHead(from),
    entries: from.number(),
    files: from.list(FILES_MAX, () => ({ name: from.text(NAME_BYTES_MAX), bytes: from.number() })),
  };
}

function readPieceRequest(from: FrameReader): PieceRequest {
  const request: PieceRequest = { kind: 'piece-request', id: from.number(), bytes: from.number() };
  if (request.bytes === 0 || request.bytes > PIECE_BYTES_MAX)
    throw new MalformedFrame('invalid size of a piece');
  return request;
}
