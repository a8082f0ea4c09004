/**
 * The DR replication messages that clients see. Vault's are literal, because clients compare them. The others are ours,
 * because Vault's are not public, and their first words are stable.
 */
import { REPLICATION_TEXT } from '../skeleton/texts.ts';
import { walEntries } from '../skeleton/words.ts';

export const TEXT = {
  ...REPLICATION_TEXT,
  pathDisabled: 'path disabled in replication DR secondary mode',
  notSecondary: 'Not a DR secondary.',
  noOperationToken: 'DR operation token was not provided',
  forceWithoutData:
    'replication is still catching up: the initial sync has not finished, so this cluster holds no usable data and cannot be promoted even with "force"',
  reindexWhileSyncing: 'the data is being synchronized with the primary; reindex when that has finished',
  addressCorrected:
    'This cluster was already the primary. Its primary_cluster_addr has changed, also for a former primary.',
  fenced:
    'this cluster is fenced: another cluster of its replication set was promoted; run "holdfast operator dr follow" here, or demote this cluster and use update-primary, both with a DR operation token',
  fencedBehind:
    'this cluster is fenced: a secondary holds writes that this cluster lacks; promote that secondary, then run "holdfast operator dr follow" here, or demote this cluster and use update-primary, both with a DR operation token',
  fencedCopy:
    'this cluster is fenced: it was restored from a snapshot, and the primary that the snapshot was taken from still serves; disable replication with "force" to run the copy on its own, or demote it and use update-primary to make it a DR secondary of that one',
  ofEarlierEpoch:
    'this secondary is of an earlier epoch of its primary, which has been demoted since: it needs a new activation token',
  replaced:
    'another cluster of this replication set was promoted; rejoin with "holdfast operator dr follow", or provide the "force" argument if it is permanently lost: its unreplicated writes are lost with it, and it is fenced if it returns',
  disableReplaced:
    'another cluster of this replication set serves; a former primary rejoins it with "holdfast operator dr follow", and nothing is lost. With the "force" argument this one serves as well. That detaches a restored copy for a rehearsal. Otherwise two clusters accept writes (split brain), and neither has those of the other',
  twoClusters: (other: string) =>
    `Two clusters take writes now (split brain): this one and ${other}. Neither gets the writes of the other. When this one becomes a secondary again, its unreplicated writes are first saved as a stranded set.`,
  replacesBranch: (records: number, written: string) =>
    `This cluster holds writes that the primary does not have: ${walEntries(records)} or more, last written ${written}. They are kept as a stranded set before the primary's data replaces them.`,
  replacesAll: (names: string, written: string) =>
    `All data of this cluster is replaced and NOT kept, because it has no history in common with the primary: ${names}, last written ${written}. Until the first synchronization has finished, secondary/disable brings it back.`,
  strictnessLost:
    "The primary's key shares are not strict: a quorum of them can decrypt the data of this cluster without its key service.",
  needsForce: (obstacles: readonly string[]) => `only "force" goes past this: ${obstacles.join(' ')}`,
  forceSkipped: (checks: readonly string[]) => `Force skipped these checks: ${checks.join(', ')}.`,
  otherCluster: (name: string, meant: string) =>
    `this cluster is ${name}, not ${JSON.stringify(meant.slice(0, 128))}: check the address`,
  revocationUnconfirmed: (id: string) =>
    `The designated secondary does not know of this revocation. If it takes over, run "holdfast write sys/replication/dr/primary/revoke-secondary id=${id}" there. Otherwise the revoked secondary can follow it until this cluster rejoins.`,
  inherited: (ids: readonly string[]) =>
    `The automatic failover inherited these DR secondaries: ${ids.join(', ')}. If you revoked one during the outage, revoke it here too.`,
  formerPrimaryRevoked: (id: string) =>
    `The revoked DR secondary "${id}" is the former primary. It has not rejoined, so it may not have learned of the failover. Unless you are enrolling it again, make sure that it cannot start: it could serve as a second primary.`,
  noPrimaryToken:
    'the cluster that serves must authorize this one: give one of its tokens as "primary_token", or an activation token as "token". This is needed only because this cluster has no link to the primary; the replication status shows why',
  interrupted: (workflow: string, why: string) =>
    `the ${workflow} stopped: ${why}. Run the same command again to resume`,
  targetBehind: 'the standby did not confirm the last WAL entries in time, so the primary keeps serving',
  lacksLastRecords:
    'this cluster lacks the last WAL entries of the primary, which has stopped: run "failover" on that one',
  noAuditDevice: (devices: string) =>
    `no audit device could be opened on this host, so every request would fail after a promotion: ${devices}. Make one of the paths writable, or provide the "force" argument; afterwards "audit disable" works without a device`,
  promotedBeside: (other: string, loss: string) =>
    `${other} still serves, and stops as soon as it learns of this promotion. ${loss} Its unreplicated writes are kept there as a stranded set when it follows this cluster.`,
  syncStopped:
    'replication is stopped: repeated synchronizations did not reach the state of the primary; run merkle-check on both clusters, then restart replication with sys/replication/dr/secondary/recover',
  otherPackageKey:
    'this secondary has already received the replication keys under a different public key: revoke this id and generate a new token',
  unprovenCertificate:
    'this secondary has shown the replication keys before, and now presents only a certificate',
  stranger:
    'the data of this cluster has no history in common with that primary; disable replication here and enable it as a secondary, which replaces all data',
  unprovenPrimary:
    'that primary does not have the keys of this replication set; check where the activation token came from',
  outdated:
    'that cluster is not the latest primary of this replication set: another one was promoted after it',
  reindexDamaged:
    'the stored data is damaged, and no intact copy was found: connect a DR secondary, fail over to one, or restore a backup. A reindex with force=true adopts the damage',
  reindexMember:
    'the data of this node is damaged, and another Raft node may have it intact: wait for the repair, and start or remove the nodes that are down',
  promoteDamaged:
    'the stored data of this secondary is damaged: wait for its repair, choose another secondary, or promote with force=true',
  reindexRuns: 'A reindex is already running; the replication status shows its progress.',
  promotedDamaged:
    'The repair of damaged entries had not finished. Reading one of them fails, and later checks do not find them. Restore a backup, or write the affected secrets again.',
  promotedBeforeRejoin:
    'This cluster had not caught up with the last promotion, so every write since then is missing. If that primary still serves, it stops as soon as it learns of this promotion, and keeps those writes as a stranded set.',
  promotedPartialSync:
    'The data was still being synchronized and is only partially synced: some writes of the old primary are missing. See last_promotion in the replication status.',
  promotedBehind: (lost: number, mine: number, announced: number) =>
    `${walEntries(lost)} that the old primary had announced did not arrive (this cluster ends at index ${mine}, the old primary announced ${announced}). They are lost unless the old primary returns.`,
  demotedBehind: (index: number, ids: readonly string[]) =>
    `Not every secondary has confirmed the last WAL entry (index ${index}): ${ids.join(', ')}. Promoting one of these would lose writes.`,
  demotionFinished: (index: number) =>
    `An interrupted demotion was completed, so this cluster accepts no writes. Its secondaries may lack WAL entries up to index ${index}. Promote one that has them, or this cluster.`,
  demotionUnfinished:
    'this cluster accepts no writes, because its demotion could be neither stored nor cancelled: repair the storage, and demote it again',
  otherSet:
    'the token belongs to another replication set than this secondary; connecting to it would replace all data of this cluster. Provide "force" to consent',
  tokenOrAddresses: 'exactly one of "token" and "update_primary_addrs" must be provided',
  noKnownPrimary: 'this secondary has no primary whose address could be changed; provide a token',
  noAddressAnswers: 'none of the given addresses answered as the primary of this secondary',
} as const;
