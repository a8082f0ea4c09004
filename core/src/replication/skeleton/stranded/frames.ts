/** The frames with which a primary reads the stored rows of the stranded sets that a secondary keeps. Values stay encrypted. */
import { frame, key, list, text } from '../../link/frames/fields.ts';
import { ENTRY } from '../../link/frames/ledger-fields.ts';

export const STRANDED_ROWS_MAX = 128;

/** Defines the request and response frames. DR and performance replication each pass their own frame numbers. */
export function strandedFrames(request: number, answer: number) {
  return [
    // Requests the rows of the folder `prefix` after the row `after`, or the one row `prefix`. An empty prefix requests the
    // metadata row of each set.
    frame(request, 'stranded-request', { prefix: text, after: key }),
    // Responses arrive in the order of the requests. One without rows is the end.
    frame(answer, 'stranded-answer', { rows: list(STRANDED_ROWS_MAX, ENTRY) }),
  ] as const;
}
