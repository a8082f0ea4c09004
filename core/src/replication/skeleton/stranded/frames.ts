/** The one request that a primary makes: the rows of the stranded sets that a secondary keeps. Values stay encrypted. */
import { FRAME_KEY_BYTES_MAX } from '../../../base/limits.ts';
import type { Entry } from '../../../storage/engine/engine.ts';
import type { FrameReader, FrameWriter } from '../../link/frames/wire.ts';

export const STRANDED_ROWS_MAX = 128;

/** The rows of the folder `prefix` after the row `after`, or the one row `prefix`. '' requests the description of each set. */
export type StrandedRequest = {
  readonly kind: 'stranded-request';
  readonly prefix: string;
  readonly after: string;
};

/** Responses arrive in the order of the requests. One without rows is the end. */
export type StrandedAnswer = { readonly kind: 'stranded-answer'; readonly rows: readonly Entry[] };

export function writeStrandedRequest(to: FrameWriter, frame: StrandedRequest): void {
  to.text(frame.prefix).text(frame.after);
}

export function readStrandedRequest(from: FrameReader): StrandedRequest {
  return { kind: 'stranded-request', prefix: from.text(), after: from.text(FRAME_KEY_BYTES_MAX) };
}

export function writeStrandedAnswer(to: FrameWriter, frame: StrandedAnswer): void {
  to.list(frame.rows, ({ key, value }) => to.text(key).bytes(value));
}

export function readStrandedAnswer(from: FrameReader): StrandedAnswer {
  const row = () => ({ key: from.text(FRAME_KEY_BYTES_MAX), value: from.bytes() });
  return { kind: 'stranded-answer', rows: from.list(STRANDED_ROWS_MAX, row) };
}
