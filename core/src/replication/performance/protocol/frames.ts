/**
 * The protocol between a performance secondary and its primary (docs/formats/performance-replication.md). It has no frame for the
 * WAL or for `local/`, so a secondary cannot ask for them.
 *
 * A *set epoch* is the period of one performance primary, and a
 * *WAL epoch* lasts until the next DR failover of a cluster. The *set keyring* encrypts the shared data. The *bulk lane* splits
 * large frames so that heartbeats can overtake them. `defaulted` and `appended` fields were added in later releases.
 */

import { RECORD_OPS_MAX } from '../../../base/limits.ts';
import { type MountSet, mountSet } from '../../../model/mounts/mount-set.ts';
import { FILTERS_MAX, type PathsFilter } from '../../../model/mounts/paths-filter.ts';
import type { StoredWrite } from '../../../storage/barrier/barrier.ts';
import { LANE_FRAMES, LINK_LOAD } from '../../link/frames/bulk-lane.ts';
import type { FrameChannel } from '../../link/frames/channel.ts';
import { FrameCodec } from '../../link/frames/codec.ts';
import {
  appended,
  bytes,
  defaulted,
  type Field,
  flag,
  frame,
  hash,
  key,
  list,
  mapped,
  number,
  type Of,
  oneOf,
  optional,
  shown,
  signed,
  struct,
  text,
  whole,
} from '../../link/frames/fields.ts';
import { EPOCH_ID, NAMES, WAL_POINT } from '../../link/frames/ledger-fields.ts';
import { KEY_PROOFS } from '../../link/rotation.ts';
import { RENEWAL } from '../../skeleton/renewal/exchange.ts';
import { ROOT_KEY_FRAMES, ROOT_KEY_IDS } from '../../skeleton/root-key/frames.ts';
import { strandedFrames } from '../../skeleton/stranded/frames.ts';
import { ENTRY_FRAMES } from '../../sync/frames.ts';
import { VERIFIED } from '../../sync/verification.ts';
import type { EpochClaim } from '../fencing/claim.ts';
import { MEMBERS } from '../members.ts';
import { HISTORY_EPOCHS_MAX, type History } from '../stranded/history.ts';

export const PROTOCOL_VERSION = 1;
/** The limit on the addresses of a primary's nodes and DR secondaries. */
export const ADDRESSES_MAX = 64;
const LISTED_MOUNTS_MAX = 250_000;

const ADDRESSES = list(ADDRESSES_MAX, shown());
const POSITION = struct({ ...WAL_POINT, hash });
const POINT = struct(WAL_POINT);
const UUIDS = list(LISTED_MOUNTS_MAX, text);

const MOUNT_SET = mapped(
  struct({ kind: oneOf('mount set', ['except', 'only']), uuids: UUIDS }),
  (mounts: MountSet) => mounts,
  ({ kind, uuids }) => mountSet(kind, uuids),
);

const RULE = { mode: oneOf('filter mode', ['deny', 'allow']), paths: list(LISTED_MOUNTS_MAX, key) };
const FILTER = mapped(
  struct({
    id: shown(),
    revision: text,
    ...RULE,
    mounts: MOUNT_SET,
    disabled: UUIDS,
    movedOut: UUIDS,
    undecided: optional(struct({ since: whole, previous: struct(RULE) })),
  }),
  ({ revision = '', movedOut = [], undecided, ...rest }: PathsFilter) => ({
    ...rest,
    revision,
    movedOut,
    undecided,
  }),
  (sent): PathsFilter => ({ ...sent, revision: sent.revision || undefined }),
);

const CLAIM: Field<EpochClaim> = struct({
  epoch: struct(EPOCH_ID),
  memberId: text,
  clusterName: shown(),
  apiAddress: shown(),
  proof: bytes,
});

const HISTORY: Field<History> = struct({
  epochs: list(HISTORY_EPOCHS_MAX, struct({ ...EPOCH_ID, from: optional(POINT) })),
  walEnds: list(HISTORY_EPOCHS_MAX, POINT),
});

const VALUE = optional(bytes);
const WRITES = list<StoredWrite>(RECORD_OPS_MAX, {
  write: (to, write) => VALUE.write(to.text(write.key), write.value),
  read: (from) => ({ key: key.read(from), value: VALUE.read(from) }),
});

/** The fields with which each side describes itself. */
const GREETING = {
  version: number,
  setId: text,
  memberId: text,
  clusterId: shown(),
  clusterName: shown(),
  software: shown(),
  apiAddress: shown(),
  clusterAddress: shown(),
  epoch: struct(EPOCH_ID),
};
export type Greeting = Pick<Hello, keyof typeof GREETING>;

/** With `wantsRootKey` the primary sends its root key, encrypted to `packageKey`. */
const HELLO = frame(1, 'hello', {
  ...GREETING,
  secondaryId: text,
  packageKey: bytes,
  wantsRootKey: flag,
  /** The features that its version supports. */
  features: NAMES,
  /** The epoch of its own WAL, and its process. A cluster and its DR secondaries have the same credentials. */
  walEpoch: struct(EPOCH_ID),
  instanceId: text,
  /** The proof of `epoch`, as in an `EpochClaim`. */
  proof: bytes,
  /** Whether this secondary has recorded that a primary revoked it. */
  isRevoked: defaulted(flag, false),
  /** Whether the sender has the bulk lane. Always true, and a primary of 0.5.0 reads it. */
  interleaves: appended(flag, false),
});
export type Hello = Of<typeof HELLO>;

const WELCOME = frame(2, 'welcome', {
  ...GREETING,
  head: POSITION,
  addresses: ADDRESSES,
  /** The root key in a sealed box; empty unless it was requested. */
  rootKey: bytes,
  /** Whether the primary's recovery keys are strict, which means that they cannot decrypt the data. */
  strict: flag,
  /** Whether the sender supports scan-request frames. A secondary of 0.5.0 reads it. */
  scans: defaulted(flag, false),
  rootKeyIds: ROOT_KEY_IDS,
  /** Whether the sender supports size-request frames, as every release from 0.5.0 on does. */
  measures: appended(flag, false),
  /** As in the hello. A secondary of 0.5.0 reads it. */
  interleaves: appended(flag, false),
});
export type Welcome = Of<typeof WELCOME>;

/** `isFinal`: the same hello would be refused again. `unknownAt`: the primary's head, if it has no such secondary. */
const REFUSE = frame(3, 'refuse', {
  isFinal: flag,
  reason: shown(),
  unknownAt: appended(optional(POINT), undefined),
});
export type Refuse = Of<typeof REFUSE>;

/** In place of a hello: a promoted secondary tells its former primary of the newest epoch that it knows. */
const ANNOUNCE = frame(64, 'announce', { secondaryId: text, claim: CLAIM });
export type Announce = Of<typeof ANNOUNCE>;

/**
 * The newest epoch that the sender knows. It is the response to an announcement, and is a former primary's last frame to a
 * secondary. `stoppedAt`: the sender's WAL has no shared write after this.
 */
const EPOCH_REPORT = frame(65, 'epoch-report', {
  claim: CLAIM,
  stoppedAt: optional(POINT),
  keyProofs: KEY_PROOFS,
});
export type EpochReport = Of<typeof EPOCH_REPORT>;

/** Asks for the changes after `position`. `keyring` is the secondary's set keyring as it is stored; empty if it has none. */
const FOLLOW = frame(4, 'follow', {
  keyring: bytes,
  position: optional(POSITION),
  /** The paths filter that it last received, and those in its shared data. */
  applied: defaulted(optional(FILTER), undefined),
  filters: defaulted(list(FILTERS_MAX, FILTER), []),
  /** The secondary may have missed a change of its paths filter. See `mayLackFilter` in `gap.ts`. */
  mayLackFilter: defaulted(flag, false),
  /**
   * The ID of the set epoch that the secondary last followed. Its hello may name a newer one that it has only learned of. '' if
   * it is not sent.
   */
  epochId: defaulted(text, ''),
  /** Absent during the full copy that begins an initial sync. */
  rootKeyIds: ROOT_KEY_IDS,
});
export type Follow = Of<typeof FOLLOW>;

/** The primary's WAL does not continue the secondary's position. Changes follow from the next `check` on. */
const RESTART = frame(5, 'restart', { keyring: bytes, history: HISTORY });

/**
 * Announces which mounts the primary sends from here on: those that pass the paths filter (`filter`) and that the primary has
 * itself (`held`). `stored` is the filter entry from which `filter` derives.
 */
const MOUNTS = frame(6, 'mounts', {
  filter: MOUNT_SET,
  held: MOUNT_SET,
  stored: defaulted(optional(FILTER), undefined),
});
export type Mounts = Of<typeof MOUNTS>;

/** A position in the primary's WAL, and its `last_performance_wal` there. */
const MARK = { position: POSITION, lastShared: number };
export type Mark = Pick<Changes, keyof typeof MARK>;

/** The writes of whole WAL entries that pass the filter, up to the mark. */
const CHANGES = frame(7, 'changes', { ...MARK, writes: WRITES });
export type Changes = Of<typeof CHANGES>;

/** Like `changes`, for one WAL entry that changes the root key. After a restart under another root key, it has all key entries. */
const ROTATION = frame(83, 'rotation', { ...MARK, writes: WRITES });
export type Rotation = Of<typeof ROTATION>;

/**
 * The Merkle root under the filter, at the mark. Every change up to there has been sent. `unfilteredRoot` is the one in the
 * primary's status, if it is known for the same mark.
 */
const CHECK = frame(8, 'check', { ...MARK, root: hash, unfilteredRoot: optional(hash) });
export type Check = Of<typeof CHECK>;
const CHECK_REQUEST = frame(9, 'check-request', {});

/** `sent` is the sender's monotonic time, and comes back in the pong. The rest is for the primary's status. */
const PING = frame(10, 'ping', {
  sent: number,
  roundTripMs: number,
  clockSkewMs: signed,
  lagMs: optional(number),
  /** The Merkle root at the last check, if it matched. */
  root: optional(hash),
  /** The number of batch tokens that the secondary has encrypted under the set keyring since its last ping. */
  encryptions: number,
  verifyRequest: appended(number, 0),
  /** The secondary's initial sync cannot end without the writes up to this index. 0 outside an initial sync. */
  stagedIndex: defaulted(number, 0),
  /** Features that one of its standby nodes or DR secondaries does not support. */
  readersLack: appended(NAMES, [], (names) => names.length === 0),
  /** The disabled mounts of which it has no leases left (`departures/released.ts`). */
  released: appended(UUIDS, [], (uuids) => uuids.length === 0),
});
export type Ping = Of<typeof PING>;

const PONG = frame(11, 'pong', {
  sent: number,
  time: number,
  lastShared: number,
  addresses: ADDRESSES,
  /** The addresses among them that belong to its DR secondaries. */
  successors: ADDRESSES,
  verified: appended(VERIFIED, undefined),
  /** The primary sends no data until an operator has decided on the paths filter. */
  isPaused: defaulted(flag, false),
  load: appended(optional(LINK_LOAD), undefined),
});
export type Pong = Of<typeof PONG>;

/** The secondary has the changes up to `index` durably. */
const ACK = frame(12, 'ack', { index: number });

const CALL = frame(13, 'call', { id: number, name: text, body: bytes });
export type Call = Of<typeof CALL>;

/** With a `status` other than 200, `body` has `errors`. What the call wrote or read is at or before `index`. */
const REPLY = frame(14, 'reply', { id: number, status: number, index: number, body: bytes });
export type Reply = Of<typeof REPLY>;

/** The next bytes of the body of a call or reply, which follows with the rest (call-bodies.ts). */
const BODY_PART = frame(30, 'body-part', { id: number, bytes });
export type BodyPart = Of<typeof BODY_PART>;

const FRAMES = [
  ...[HELLO, WELCOME, REFUSE, ANNOUNCE, EPOCH_REPORT, RENEWAL],
  ...[FOLLOW, RESTART, MOUNTS, CHANGES, CHECK, CHECK_REQUEST, ACK],
  ...[PING, PONG, MEMBERS],
  ...[CALL, REPLY, BODY_PART],
  ...LANE_FRAMES,
  ...[ROTATION, ...ROOT_KEY_FRAMES],
  ...ENTRY_FRAMES,
  ...strandedFrames(67, 68),
] as const;

export type Frame = Of<(typeof FRAMES)[number]>;
export type Channel = FrameChannel<Frame>;

/** The frame kinds that can be large, and those that must keep their order relative to them. */
export const BULK_KINDS: ReadonlySet<Frame['kind']> = new Set<Frame['kind']>([
  ...(['restart', 'mounts', 'changes', 'rotation', 'check', 'epoch-report', 'refuse'] as const),
  ...(['fetch-request', 'size-request', 'nodes-answer', 'entries-answer', 'stranded-answer'] as const),
  ...(['call', 'reply', 'body-part'] as const),
]);

export const CODEC = new FrameCodec<Frame>(FRAMES);
