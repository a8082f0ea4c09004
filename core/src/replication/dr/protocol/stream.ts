/** WAL streaming: the start position, the WAL entries, and their acknowledgement. */
import { appended, frame, hash, number, type Of, oneOf, optional } from '../../link/frames/fields.ts';
import { HEAD, WAL_ENTRIES } from '../../link/frames/ledger-fields.ts';

/** Requests every WAL entry after the one with `index` and `hash`. */
const FOLLOW = frame(6, 'follow', { index: number, hash });
export type Follow = Of<typeof FOLLOW>;

const FOLLOW_RESPONSE = frame(7, 'follow-answer', {
  result: oneOf('follow result', [
    'following', // The stream starts.
    'behind', // The next WAL entry was truncated: run a Merkle sync.
    'diverged', // The WAL entry at the index differs: find the fork.
  ]),
  oldest: number,
});
export type FollowResponse = Of<typeof FOLLOW_RESPONSE>;

/** WAL entries as they are stored. The primary's `head` comes along when it is the last of them, to check the batch (R5). */
const RECORDS = frame(8, 'records', { records: WAL_ENTRIES, head: optional(HEAD) });
export type Records = Of<typeof RECORDS>;

/** Like `records`, for one WAL entry that changes the root key. The secondary responds with an ack and `rotation-taken`. */
const ROTATION = frame(83, 'rotation', { records: WAL_ENTRIES, head: optional(HEAD) });
export type Rotation = Of<typeof ROTATION>;

/** The secondary holds everything up to `index` durably. It has yet to apply the last `unapplied` WAL entries. */
const ACK = frame(9, 'ack', { index: number, unapplied: appended(number, 0) });
export type Ack = Of<typeof ACK>;

/** The primary was demoted: `head` is the last it will ever write in its epoch (R11). */
const SEALED = frame(10, 'sealed', { head: HEAD });

export const STREAM_FRAMES = [FOLLOW, FOLLOW_RESPONSE, RECORDS, ROTATION, ACK, SEALED] as const;
