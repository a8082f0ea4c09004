/**
 * Heartbeats. The secondary pings and the primary responds at once with a pong. So neither direction is ever idle, the primary's
 * head, Merkle root and time arrive at least every second (R5, R29), and both sides know the round trip and the clock skew.
 */

import { LINK_LOAD } from '../../link/frames/bulk-lane.ts';
import {
  appended,
  checked,
  defaulted,
  flag,
  frame,
  list,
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
import { HEAD, NAMES } from '../../link/frames/ledger-fields.ts';
import { VERIFIED } from '../../sync/verification.ts';
import { WRITE_LEASE_MS_MAX } from '../safety/settings.ts';
import { FAILOVER_REPORT, FAILOVER_TERMS } from '../witness/messages.ts';
import { ADDRESSES, SUCCESSOR } from './handshake.ts';
import { SEAL_REPORT } from './seal-report.ts';

/** The most addresses of other secondaries in a pong. */
export const SIBLING_ADDRESSES_MAX = 32;

const LEASE_MS = checked(number, (ms) => ms <= WRITE_LEASE_MS_MAX, 'write lease too long');

export const PLUGIN_NODES_MAX = 32;

/**
 * The nodes of a cluster that lack a plugin binary. `catalog` is the hash of the plugin catalog that was checked. `problems` is
 * '' for a node whose state is unknown.
 */
const SITE_BINARIES = struct({
  catalog: text,
  findings: list(PLUGIN_NODES_MAX, struct({ node: shown(256), problems: shown(1000) })),
});
export type SiteBinaries = Of<typeof SITE_BINARIES>;

const PING = frame(11, 'ping', {
  sequence: number,
  time: number,
  /** What the secondary has applied, and its Merkle root. */
  head: HEAD,
  /** Whether a sync is under way, in which case `head` is meaningless. */
  syncing: flag,
  clockSkewMs: signed,
  roundTripMs: whole,
  /** How long ago, by the primary's clock, the state that the secondary holds was current. */
  canaryAgeMs: signed,
  /** WAL entries in the stranded sets that it keeps. */
  strandedRecords: number,
  ...ADDRESSES,
  seal: appended(SEAL_REPORT, undefined),
  /** Features that its active node supports and one of its standby nodes does not. */
  nodesLack: appended(NAMES, [], (names) => names.length === 0),
  /** Its data came by a file copy, and is not yet verified. */
  unverified: appended(flag, false),
  verifyRequest: appended(number, 0),
  failover: appended(optional(FAILOVER_REPORT), undefined),
  plugins: appended(optional(SITE_BINARIES), undefined),
});
export type Ping = Of<typeof PING>;

/** How the primary acknowledges writes with respect to this secondary, and since when by its own clock. */
const DURABILITY_MODE = struct({
  mode: oneOf('durability mode', ['async', 'semi-sync', 'sync']),
  since: number,
});

const PONG = frame(12, 'pong', {
  sequence: number,
  time: number,
  head: HEAD,
  ...ADDRESSES,
  /** `host:port` at which the other secondaries listen once they are promoted. */
  successorsAt: defaulted(list(SIBLING_ADDRESSES_MAX, text), []),
  successor: SUCCESSOR,
  /** The sender requests a write lease of this length. */
  leaseMs: appended(LEASE_MS, 0),
  /** When a quorum of key holders last used the key shares that `nonce` identifies, as far as the sender knows. */
  keyProof: appended(struct({ nonce: text, time: number }), { nonce: '', time: 0 }, ({ nonce }) => !nonce),
  seal: appended(SEAL_REPORT, undefined),
  verified: appended(VERIFIED, undefined),
  failover: appended(optional(FAILOVER_TERMS), undefined),
  load: appended(optional(LINK_LOAD), undefined),
  durability: appended(optional(DURABILITY_MODE), undefined),
  /** The digest of the sender's signed reports. */
  reports: appended(text, ''),
});
export type Pong = Of<typeof PONG>;

/** The secondary grants the write lease that the pong with this sequence number requested. */
const GRANT = frame(25, 'grant', {
  sequence: number,
  /** The secondary could not store whether automatic failover is armed. */
  isUnstored: appended(flag, false),
});

/** Whether a secondary grants the lease. `unstored` is a grant from one that could not store whether it is armed. */
export type GrantResult = boolean | 'unstored';

export const HEARTBEAT_FRAMES = [PING, PONG, GRANT] as const;
