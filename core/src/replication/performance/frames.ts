/**
 * The protocol between a performance secondary and its primary (docs/formats/performance-replication.md). It has no frame
 * for the WAL or for `local/`, so a secondary cannot ask for them.
 */

import type { Bytes } from '../../base/bytes.ts';
import { FRAME_KEY_BYTES_MAX, RECORD_OPS_MAX } from '../../base/limits.ts';
import { type MountSet, mountSet } from '../../model/mounts/mount-set.ts';
import { FILTERS_MAX, type FilterRule, type PathsFilter } from '../../model/mounts/paths-filter.ts';
import type { StoredWrite } from '../../storage/barrier/barrier.ts';
import type { Position } from '../../storage/ledger/ledger.ts';
import { readNames, writeNames } from '../link/frames/abilities.ts';
import type { FrameChannel } from '../link/frames/channel.ts';
import { FrameCodec } from '../link/frames/codec.ts';
import type { FrameReader, FrameWriter } from '../link/frames/wire.ts';
import {
  readStrandedAnswer,
  readStrandedRequest,
  type StrandedAnswer,
  type StrandedRequest,
  writeStrandedAnswer,
  writeStrandedRequest,
} from '../skeleton/stranded/frames.ts';
import { SYNC_FRAMES, type TrieRequest, type TrieResponse } from '../sync/frames.ts';
import { readVerified, readVerifyRequest, type Verified, writeVerified } from '../sync/verification.ts';
import type { Claim } from './fencing/claim.ts';
import { type Members, readMembers, writeMembers } from './members.ts';
import type { SetEpoch, WalPoint } from './rows.ts';
import { HISTORY_EPOCHS_MAX, type History } from './stranded/history.ts';

export const PROTOCOL_VERSION = 1;
/** Of the nodes of a primary and of its DR secondaries. */
export const ADDRESSES_MAX = 64;
const LISTED_MOUNTS_MAX = 250_000;

/** What each side says of itself. */
export type Greeting = {
  readonly version: number;
  readonly setId: string;
  readonly memberId: string;
  readonly clusterId: string;
  readonly clusterName: string;
  readonly software: string;
  readonly apiAddress: string;
  readonly clusterAddress: string;
  readonly epoch: SetEpoch;
};

/** With `wantsRootKey` the primary sends its root key, encrypted to `packageKey`. */
export type Hello = Greeting & {
  readonly kind: 'hello';
  readonly secondaryId: string;
  readonly packageKey: Bytes;
  readonly wantsRootKey: boolean;
  /** Those that its version supports. */
  readonly features: readonly string[];
  /** The epoch of its own WAL, and its process. A cluster and its DR secondaries have the same credentials. */
  readonly walEpoch: SetEpoch;
  readonly instanceId: string;
  /** Of `epoch`, as in a `Claim`. */
  readonly proof: Bytes;
  /** As in its link. */
  readonly isRevoked: boolean;
};

export type Welcome = Greeting & {
  readonly kind: 'welcome';
  readonly head: Position;
  readonly addresses: readonly string[];
  /** A sealed box; empty unless it was asked for. */
  readonly rootKey: Bytes;
  /** The recovery keys cannot open the data. */
  readonly strict: boolean;
};

/** `isFinal`: the same hello would be refused again. `unknownAt`: the primary's head, if it has no such secondary. */
export type Refuse = {
  readonly kind: 'refuse';
  readonly isFinal: boolean;
  readonly reason: string;
  readonly unknownAt?: WalPoint | undefined;
};

/** In place of a hello: a promoted secondary tells its former primary of the newest epoch that it knows. */
export type Announce = { readonly kind: 'announce'; readonly secondaryId: string; readonly claim: Claim };

/**
 * The newest epoch that the sender knows. It answers an announcement, and is a former primary's last frame to a secondary.
 * `stoppedAt`: the sender's WAL has no shared write after this.
 */
export type EpochReport = {
  readonly kind: 'epoch-report';
  readonly claim: Claim;
  readonly stoppedAt: WalPoint | undefined;
};

/** Asks for the changes after `position`. `keyring` is the secondary's set keyring as it is stored; empty if it has none. */
export type Follow = {
  readonly kind: 'follow';
  readonly position: Position | undefined;
  readonly keyring: Bytes;
  /** The paths filter that it was last told, and those in its shared data. */
  readonly applied: PathsFilter | undefined;
  readonly filters: readonly PathsFilter[];
  /** As in `gap.ts`. */
  readonly mayLackFilter: boolean;
  /** The set epoch that it last followed, while its hello may name one that it only heard of. '' if it does not say. */
  readonly epochId: string;
};

/** The primary's WAL does not continue the secondary's position. Changes follow from the next `check` on. */
export type Restart = { readonly kind: 'restart'; readonly keyring: Bytes; readonly history: History };

/** From here on the primary sends the mounts that are in both sets. `filter` is the mount set of `stored`. */
export type Mounts = {
  readonly kind: 'mounts';
  readonly filter: MountSet;
  readonly held: MountSet;
  readonly stored: PathsFilter | undefined;
};

/** A position in the primary's WAL, and its `last_performance_wal` there. */
export type Mark = { readonly position: Position; readonly lastShared: number };

/** The writes of whole WAL entries that pass the filter, up to the mark. */
export type Changes = Mark & { readonly kind: 'changes'; readonly writes: readonly StoredWrite[] };

/**
 * The Merkle root under the filter, at the mark. Every change up to there has been sent. `unfilteredRoot` is the one in the
 * primary's status, if it is known for the same mark.
 */
export type Check = Mark & {
  readonly kind: 'check';
  readonly root: string;
  readonly unfilteredRoot: string | undefined;
};
export type CheckRequest = { readonly kind: 'check-request' };

/** `sent` is the sender's monotonic time, and comes back in the pong. The rest is for the primary's status. */
export type Ping = {
  readonly kind: 'ping';
  readonly sent: number;
  readonly roundTripMs: number;
  readonly clockSkewMs: number;
  readonly lagMs: number | undefined;
  /** At the last check, if it matched. */
  readonly root: string | undefined;
  /** Batch tokens that it has encrypted under the set keyring since its last ping. */
  readonly encryptions: number;
  readonly verifyRequest?: number | undefined;
};

export type Pong = {
  readonly kind: 'pong';
  readonly sent: number;
  readonly time: number;
  readonly lastShared: number;
  readonly addresses: readonly string[];
  /** Those of them that belong to its DR secondaries. */
  readonly successors: readonly string[];
  readonly verified?: Verified | undefined;
  /** It sends no data until an operator has decided on the paths filter. */
  readonly isPaused: boolean;
};

/** The secondary has the changes up to `index` durably. */
export type Ack = { readonly kind: 'ack'; readonly index: number };

export type Call = {
  readonly kind: 'call';
  readonly id: number;
  readonly name: string;
  readonly body: Bytes;
};

/** The next bytes of the body of a call or reply, which follows with the rest (call-bodies.ts). */
export type Part = { readonly kind: 'part'; readonly id: number; readonly bytes: Bytes };

/** With a `status` other than 200, `body` has `errors`. What the call wrote or read is at or before `index`. */
export type Reply = {
  readonly kind: 'reply';
  readonly id: number;
  readonly status: number;
  readonly body: Bytes;
  readonly index: number;
};

export type Frame =
  | Hello
  | Welcome
  | Refuse
  | Follow
  | Restart
  | Mounts
  | Changes
  | Check
  | CheckRequest
  | Ping
  | Pong
  | Ack
  | Call
  | Reply
  | Announce
  | EpochReport
  | Members
  | StrandedRequest
  | StrandedAnswer
  | Part
  | TrieRequest
  | TrieResponse;

export type Channel = FrameChannel<Frame>;

export const CODEC: FrameCodec<Frame> = new FrameCodec<Frame>({
  hello: {
    number: 1,
    write: (to, hello) => {
      writeGreeting(to, hello).text(hello.secondaryId).bytes(hello.packageKey).flag(hello.wantsRootKey);
      writeNames(to, hello.features)
        .number(hello.walEpoch.counter)
        .text(hello.walEpoch.id)
        .text(hello.instanceId)
        .bytes(hello.proof)
        .flag(hello.isRevoked);
    },
    read: (from) => ({
      kind: 'hello',
      ...readGreeting(from),
      secondaryId: from.text(),
      packageKey: from.bytes(),
      wantsRootKey: from.flag(),
      features: readNames(from),
      walEpoch: { counter: from.number(), id: from.text() },
      instanceId: from.text(),
      proof: from.bytes(),
      isRevoked: from.more && from.flag(),
    }),
  },
  welcome: {
    number: 2,
    write: (to, welcome) => {
      writePosition(writeGreeting(to, welcome), welcome.head);
      writeAddresses(to, welcome.addresses).bytes(welcome.rootKey).flag(welcome.strict);
    },
    read: (from) => ({
      kind: 'welcome',
      ...readGreeting(from),
      head: readPosition(from),
      addresses: readAddresses(from),
      rootKey: from.bytes(),
      strict: from.flag(),
    }),
  },
  refuse: {
    number: 3,
    write: (to, { isFinal, reason, unknownAt }) =>
      writeOptional(to.flag(isFinal).text(reason), unknownAt, (point) => writePoint(to, point)),
    read: (from) => ({
      kind: 'refuse',
      isFinal: from.flag(),
      reason: readShown(from),
      unknownAt: from.more && from.flag() ? readPoint(from) : undefined,
    }),
  },
  follow: {
    number: 4,
    write: (to, { keyring, position, applied, filters, mayLackFilter, epochId }) => {
      writeOptional(to.bytes(keyring), position, (known) => writePosition(to, known));
      writeOptional(to, applied, (filter) => writeFilter(to, filter));
      to.list(filters, (filter) => writeFilter(to, filter));
      to.flag(mayLackFilter).text(epochId);
    },
    read: (from) => ({
      kind: 'follow',
      keyring: from.bytes(),
      position: from.flag() ? readPosition(from) : undefined,
      applied: from.more && from.flag() ? readFilter(from) : undefined,
      filters: from.more ? from.list(FILTERS_MAX, () => readFilter(from)) : [],
      mayLackFilter: from.more && from.flag(),
      epochId: from.more ? from.text() : '',
    }),
  },
  restart: {
    number: 5,
    write: (to, { keyring, history }) => writeHistory(to.bytes(keyring), history),
    read: (from) => ({ kind: 'restart', keyring: from.bytes(), history: readHistory(from) }),
  },
  mounts: {
    number: 6,
    write: (to, { filter, held, stored }) =>
      writeOptional(writeMountSet(writeMountSet(to, filter), held), stored, (one) => writeFilter(to, one)),
    read: (from) => ({
      kind: 'mounts',
      filter: readMountSet(from),
      held: readMountSet(from),
      stored: from.more && from.flag() ? readFilter(from) : undefined,
    }),
  },
  changes: {
    number: 7,
    write: (to, changes) =>
      writeMark(to, changes).list(changes.writes, ({ key, value }) =>
        writeOptional(to.text(key), value, (bytes) => to.bytes(bytes)),
      ),
    read: (from) => ({
      kind: 'changes',
      ...readMark(from),
      writes: from.list(RECORD_OPS_MAX, () => ({
        key: from.text(FRAME_KEY_BYTES_MAX),
        value: from.flag() ? from.bytes() : undefined,
      })),
    }),
  },
  check: {
    number: 8,
    write: (to, check) =>
      writeOptional(writeMark(to, check).hash(check.root), check.unfilteredRoot, (root) => to.hash(root)),
    read: (from) => ({
      kind: 'check',
      ...readMark(from),
      root: from.hash(),
      unfilteredRoot: from.flag() ? from.hash() : undefined,
    }),
  },
  'check-request': { number: 9, write: () => undefined, read: () => ({ kind: 'check-request' }) },
  ping: {
    number: 10,
    write: (to, { sent, roundTripMs, clockSkewMs, lagMs, root, encryptions, verifyRequest }) => {
      to.number(sent).number(roundTripMs).signed(clockSkewMs);
      writeOptional(to, lagMs, (ms) => to.number(ms));
      writeOptional(to, root, (hash) => to.hash(hash));
      to.number(encryptions).number(verifyRequest ?? 0);
    },
    read: (from) => ({
      kind: 'ping',
      sent: from.number(),
      roundTripMs: from.number(),
      clockSkewMs: from.signed(),
      lagMs: from.flag() ? from.number() : undefined,
      root: from.flag() ? from.hash() : undefined,
      encryptions: from.number(),
      ...readVerifyRequest(from),
    }),
  },
  pong: {
    number: 11,
    write: (to, { sent, time, lastShared, addresses, successors, verified, isPaused }) => {
      writeAddresses(writeAddresses(to.number(sent).number(time).number(lastShared), addresses), successors);
      writeVerified(to, verified);
      to.flag(isPaused);
    },
    read: (from) => ({
      kind: 'pong',
      sent: from.number(),
      time: from.number(),
      lastShared: from.number(),
      addresses: readAddresses(from),
      successors: readAddresses(from),
      ...readVerified(from),
      isPaused: from.more && from.flag(),
    }),
  },
  ack: {
    number: 12,
    write: (to, { index }) => to.number(index),
    read: (from) => ({ kind: 'ack', index: from.number() }),
  },
  call: {
    number: 13,
    write: (to, { id, name, body }) => to.number(id).text(name).bytes(body),
    read: (from) => ({ kind: 'call', id: from.number(), name: from.text(), body: from.bytes() }),
  },
  reply: {
    number: 14,
    write: (to, { id, status, index, body }) => to.number(id).number(status).number(index).bytes(body),
    read: (from) => ({
      kind: 'reply',
      id: from.number(),
      status: from.number(),
      index: from.number(),
      body: from.bytes(),
    }),
  },
  announce: {
    number: 64,
    write: (to, { secondaryId, claim }) => writeClaim(to.text(secondaryId), claim),
    read: (from) => ({ kind: 'announce', secondaryId: from.text(), claim: readClaim(from) }),
  },
  'epoch-report': {
    number: 65,
    write: (to, { claim, stoppedAt }) =>
      writeOptional(writeClaim(to, claim), stoppedAt, (point) => writePoint(to, point)),
    read: (from) => ({
      kind: 'epoch-report',
      claim: readClaim(from),
      stoppedAt: from.flag() ? readPoint(from) : undefined,
    }),
  },
  members: { number: 66, write: writeMembers, read: readMembers },
  'stranded-request': { number: 67, write: writeStrandedRequest, read: readStrandedRequest },
  'stranded-answer': { number: 68, write: writeStrandedAnswer, read: readStrandedAnswer },
  part: {
    number: 30,
    write: (to, { id, bytes }) => to.number(id).bytes(bytes),
    read: (from) => ({ kind: 'part', id: from.number(), bytes: from.bytes() }),
  },
  'nodes-request': SYNC_FRAMES['nodes-request'],
  'nodes-answer': SYNC_FRAMES['nodes-answer'],
  'fetch-request': SYNC_FRAMES['fetch-request'],
  'range-request': SYNC_FRAMES['range-request'],
  'entries-answer': SYNC_FRAMES['entries-answer'],
});

function writeGreeting(to: FrameWriter, greeting: Greeting): FrameWriter {
  return to
    .number(greeting.version)
    .text(greeting.setId)
    .text(greeting.memberId)
    .text(greeting.clusterId)
    .text(greeting.clusterName)
    .text(greeting.software)
    .text(greeting.apiAddress)
    .text(greeting.clusterAddress)
    .number(greeting.epoch.counter)
    .text(greeting.epoch.id);
}

function readGreeting(from: FrameReader): Greeting {
  return {
    version: from.number(),
    setId: from.text(),
    memberId: from.text(),
    clusterId: readShown(from),
    clusterName: readShown(from),
    software: readShown(from),
    apiAddress: readShown(from),
    clusterAddress: readShown(from),
    epoch: { counter: from.number(), id: from.text() },
  };
}

/** It appears in terminals and logs, so control characters are removed. */
function readShown(from: FrameReader): string {
  return from.text().replace(/\p{C}/gu, '');
}

function writeOptional<T>(to: FrameWriter, value: T | undefined, write: (value: T) => void): void {
  to.flag(value !== undefined);
  if (value !== undefined) write(value);
}

function writeEpoch(to: FrameWriter, { counter, id }: SetEpoch): FrameWriter {
  return to.number(counter).text(id);
}

function readEpoch(from: FrameReader): SetEpoch {
  return { counter: from.number(), id: from.text() };
}

function writePoint(to: FrameWriter, { epoch, index }: WalPoint): FrameWriter {
  return writeEpoch(to, epoch).number(index);
}

function readPoint(from: FrameReader): WalPoint {
  return { epoch: readEpoch(from), index: from.number() };
}

function writePosition(to: FrameWriter, position: Position): FrameWriter {
  return writePoint(to, position).hash(position.hash);
}

function readPosition(from: FrameReader): Position {
  return { ...readPoint(from), hash: from.hash() };
}

function writeClaim(
  to: FrameWriter,
  { epoch, memberId, clusterName, apiAddress, proof }: Claim,
): FrameWriter {
  return writeEpoch(to, epoch).text(memberId).text(clusterName).text(apiAddress).bytes(proof);
}

function readClaim(from: FrameReader): Claim {
  return {
    epoch: readEpoch(from),
    memberId: from.text(),
    clusterName: readShown(from),
    apiAddress: readShown(from),
    proof: from.bytes(),
  };
}

function writeHistory(to: FrameWriter, { epochs, walEnds }: History): void {
  to.list(epochs, (epoch) =>
    writeOptional(writeEpoch(to, epoch), epoch.from, (point) => writePoint(to, point)),
  );
  to.list(walEnds, (point) => writePoint(to, point));
}

function readHistory(from: FrameReader): History {
  const epoch = () => ({ ...readEpoch(from), from: from.flag() ? readPoint(from) : undefined });
  return {
    epochs: from.list(HISTORY_EPOCHS_MAX, epoch),
    walEnds: from.list(HISTORY_EPOCHS_MAX, () => readPoint(from)),
  };
}

function writeMark(to: FrameWriter, { position, lastShared }: Mark): FrameWriter {
  return writePosition(to, position).number(lastShared);
}

function readMark(from: FrameReader): Mark {
  return { position: readPosition(from), lastShared: from.number() };
}

function writeAddresses(to: FrameWriter, addresses: readonly string[]): FrameWriter {
  return to.list(addresses, (address) => to.text(address));
}

function readAddresses(from: FrameReader): readonly string[] {
  return from.list(ADDRESSES_MAX, () => readShown(from));
}

function writeMountSet(to: FrameWriter, { kind, uuids }: MountSet): FrameWriter {
  return to.flag(kind === 'only').list(uuids, (uuid) => to.text(uuid));
}

function readMountSet(from: FrameReader): MountSet {
  const kind = from.flag() ? 'only' : 'except';
  return mountSet(
    kind,
    from.list(LISTED_MOUNTS_MAX, () => from.text()),
  );
}

function writeFilter(to: FrameWriter, filter: PathsFilter): void {
  const { id, revision = '', mounts, disabled, movedOut = [], undecided } = filter;
  writeMountSet(writeRule(to.text(id).text(revision), filter), mounts);
  for (const uuids of [disabled, movedOut]) to.list(uuids, (uuid) => to.text(uuid));
  writeOptional(to, undecided, ({ since, previous }) => writeRule(to.number(Math.floor(since)), previous));
}

function readFilter(from: FrameReader): PathsFilter {
  return {
    id: readShown(from),
    revision: from.text() || undefined,
    ...readRule(from),
    mounts: readMountSet(from),
    disabled: from.list(LISTED_MOUNTS_MAX, () => from.text()),
    movedOut: from.list(LISTED_MOUNTS_MAX, () => from.text()),
    undecided: from.flag() ? { since: from.number(), previous: readRule(from) } : undefined,
  };
}

function writeRule(to: FrameWriter, { mode, paths }: FilterRule): FrameWriter {
  return to.flag(mode === 'allow').list(paths, (path) => to.text(path));
}

function readRule(from: FrameReader): FilterRule {
  return {
    mode: from.flag() ? 'allow' : 'deny',
    paths: from.list(LISTED_MOUNTS_MAX, () => from.text(FRAME_KEY_BYTES_MAX)),
  };
}
