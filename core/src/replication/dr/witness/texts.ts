/** Messages about automatic failover. "The pair" is the primary and its designated secondary, the one that may promote itself. */
import { utc } from '../../skeleton/words.ts';

const RECREATE = 'write "mode" again while the secondaries are connected';
const SUSPEND =
  'To serve here, make sure that every other cluster is stopped, then run "holdfast operator dr safety -suspend"';
const FAIL_OVER =
  'If the secondary does not take over, stop the primary and run "holdfast operator dr failover" on the secondary, with -without-witness if the witness is down';

/** The reasons why automatic failover is not armed, or did not take place. */
export const REASON = {
  off: 'automatic failover is off',
  paused: 'automatic failover is paused',
  cooldown: (until: number) =>
    `the cooldown after an automatic failover lasts until ${utc(until)}; resume to end it`,
  suspended: 'the write lease is suspended',
  notPrimary:
    'the primary is fenced or demoted. If it does not rejoin by itself, run "holdfast operator dr follow" on it',
  notRunning: 'replication is not running on this node',
  nodeSealing: 'a node of the primary was just sealed',
  copy: `this cluster is a restored copy of the primary: ${RECREATE}`,

  noWitness: 'the active node has no "witness" block in its configuration',
  unreachable: (cause: string) => `the witness is unreachable (${cause})`,
  unwritable: (why: string) => `the last write failed: ${why}`,
  missing: `the witness has no record of this replication set: ${RECREATE}`,
  invalid: `the record in the witness was not written by this replication set: ${RECREATE}`,
  otherWitness: "its witness does not have the primary's record: both clusters must use the same witness",
  conflict: 'the record in the witness was changed concurrently',
  probation:
    'the write lease had lapsed, so the primary renews at the witness for one "ttl" before it serves',
  lapsed: (why: string) => `${why}, and the write lease has lapsed. ${SUSPEND}`,
  gated: (why: string) =>
    `${why}, and the designated secondary stores nothing, so writes beyond "max_loss" fail. ${SUSPEND}`,
  noLease: `the primary reaches neither the witness nor all of its secondaries. ${SUSPEND}`,
  unfit: (cause: string) => `no node of the primary can serve clients (${cause}). ${FAIL_OVER}`,
  undecided: (why: string) => `${why}; it may still take over if this primary fails`,
  superseded: 'the witness names a newer primary',
  claimed: 'a secondary has claimed the primary role at the witness',
  forked: `the witness names a primary whose epoch this cluster does not know: stop that cluster, then ${RECREATE}`,
  deposed: 'another node with the identity of this cluster renews the lease at the witness',
  rolledBack: `this cluster lacks WAL entries that the witness requires: it may have started from an old disk. Let the secondary take over. ${SUSPEND}`,

  absent: 'the designated secondary is not connected',
  unenrolled:
    'the designated secondary was revoked or has not rejoined: let it follow this primary, or write "secondary" to designate a new or rebuilt one',
  behind: 'the designated secondary has not caught up',
  lagging: 'the designated secondary lags too far behind for "max_loss"',
  unready: (why: string) => `the designated secondary is not ready: ${why}`,
  arming: 'the pair is arming, which takes a few seconds',
  unconfirmed: 'the designated secondary has not yet confirmed the record in the witness',

  notDesignated: 'this cluster is not the designated secondary',
  unchecked: 'its readiness has not been checked yet',
  notFollowing: 'this cluster is syncing, or another one was promoted',
  disarmed: 'the primary had not armed this cluster at its last heartbeat, so this cluster may lack writes',
  recovered:
    'the quorum of this cluster was rebuilt with peers.json after the primary had armed it, so it may lack writes',
  besideUnfit: (why: string) => `the primary cannot serve clients, and ${why}`,
  unread: 'this node has not yet read the record in the witness',
  otherHolder: 'the witness names another primary than the one that this cluster follows',
  outdated: (index: number) =>
    `this cluster lacks WAL entry ${index}, which the witness requires: it may have started from an old disk`,
  renewing: 'the primary still renews its write lease at the witness',
  byHand: (why: string) => `${why}. If the primary is lost, run "holdfast operator dr failover" here`,
  withoutWitness: (why: string) =>
    `${why}. To serve here, make sure that the primary is stopped, then run "holdfast operator dr failover -without-witness"`,
  voided:
    'the primary has disarmed at the witness since its last heartbeat: it may be serving, or an operator may have sealed it on purpose, and this cluster may lack writes',
  abandoned: (why: string) => `the promotion failed (${why})`,
} as const;

export const WITNESS_TEXT = {
  whichSecondary: (ids: readonly string[]) =>
    ids.length === 0
      ? 'automatic failover needs a DR secondary, and this primary has none'
      : `"secondary" must name one of the DR secondaries: ${ids.join(', ')}`,
  unknownSecondary: (id: string, ids: readonly string[]) =>
    `unknown secondary "${id}": no DR secondary was activated with this ID. Valid IDs: ${ids.join(', ') || 'none'}`,
  notAnswering: (id: string) =>
    `DR secondary "${id}" is not connected or not synced, and every secondary must learn of automatic failover: reconnect or revoke it`,
  noWitnessAt: (id: string, why: string) => `DR secondary "${id}" cannot use the witness: ${why}`,
  warmStandby: 'a warm standby cannot fail over automatically, because nothing fences its source',
  notDisarmed:
    'neither the witness nor the designated secondary confirms that this cluster is still the primary, so the secondary may take over. Nothing was changed. Make sure that it cannot, then run "holdfast operator dr safety -suspend" and try again',
  stillArmed: (what: string) =>
    `Automatic failover could not be disarmed, although ${what}. The designated secondary may promote itself: seal it to prevent that.`,
  needsOverride: (why: string) =>
    `automatic failover is on, so a promotion must claim the witness, but ${why}. The primary may still be serving. Make sure that it is stopped, then promote with without_witness=true (-without-witness)`,
  replaced: (clusterId: string, epoch: number) =>
    `the witness names cluster ${clusterId} as the primary, in epoch ${epoch}, and this cluster has none of its writes. Follow it instead, or stop it and promote with force=true`,
  notGrantor:
    'the witness does not list this cluster as a secondary: it was revoked, or has only just joined. The primary may keep serving. Make sure that it is stopped, then promote with force=true',
  overridden:
    'This cluster was promoted without the witness. The former primary may still be serving, and the write lease is suspended until the witness or that cluster confirms it. Repair the witness.',
  claimEnded: 'the claim was abandoned',
} as const;
