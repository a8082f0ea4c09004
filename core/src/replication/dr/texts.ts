/**
 * The DR replication messages that clients see. Vault's are literal, because clients compare them. The others are ours,
 * because Vault's are not public, and their first words are stable.
 */
import { walEntries } from './facts/words.ts';

/** Warnings of calls that were accepted, in Vault's words. */
export const WARNING = {
  enablePrimary:
    'This cluster is being enabled as a primary for replication. Vault will be unavailable for a brief period and will resume service shortly.',
  enableSecondary:
    'Vault has successfully found secondary information; it may take a while to perform setup tasks. Vault will be unavailable until these tasks and initial sync complete.',
  promote:
    'This cluster is being promoted to a replication primary. Vault will be unavailable for a brief period and will resume service shortly.',
  demote:
    'This cluster is being demoted to a replication secondary. Vault will be unavailable for a brief period and will resume service shortly.',
  disable:
    'This cluster is having replication disabled. Vault will be unavailable for a brief period and will resume service shortly.',
  noRedirectAddress:
    "No redirect address set in Vault so none could be encoded in the token. You may need to supply Vault's API address when unwrapping the token.",
  updatePrimary:
    'This secondary is being connected to the given primary. Its data is kept: only what differs is transferred. See the replication status for progress.',
  forgetPrimary:
    'This secondary no longer connects to a primary. It keeps its data and the ID of its replication set; use update-primary with a new token to connect it again.',
  addresses: 'This secondary is being connected to its primary at another address.',
  recover:
    'Replication has been restarted: connections were closed, errors cleared, and the state machine reset.',
  selfRepair:
    'Damaged entries were found. They are being fetched from the primary again; see the replication status.',
  repair:
    'Damage was found. It is repaired if a connected cluster, the WAL or a backup has an intact copy. Until then sys/health shows storage_damaged.',
  raftNodes:
    'Not every Raft node has verified its data; see raft_nodes. A damaged node repairs itself from the others.',
  reindexAdopts:
    'The reindex adopts damaged data. The affected entries are lost on this cluster, and secondaries move their copies to a stranded set.',
  reindex:
    'Reindexing has started in the background. The replication status shows its progress; the cluster stays available.',
} as const;

export const TEXT = {
  pathDisabled: 'path disabled in replication DR secondary mode',
  notSecondary: 'Not a DR secondary.',
  noOperationToken: 'DR operation token was not provided',
  catchingUp: 'replication is still catching up, try again later or provide the "force" argument',
  alreadyPrimary: 'replication is already enabled as a primary',
  usePromote: 'this cluster is a secondary; use promote',
  notPrimary: 'replication is not enabled as a primary',
  notEnabled: 'replication is not enabled on this cluster',
  demoteFirst:
    'replication is enabled as a primary; demote this cluster and use update-primary, or disable replication first',
  publicKeyOnPrimary:
    'replication is enabled as a primary; a public key is generated on the cluster that becomes a secondary',
  bootstrapping:
    'this cluster is fetching its initial data as a secondary; wait until it has finished or disable replication',
  forceWithoutData:
    'replication is still catching up: the initial sync has not finished, so this cluster holds no usable data and cannot be promoted even with "force"',
  reindexWhileSyncing: 'the data is being synchronized with the primary; reindex when that has finished',
  fenced:
    'this cluster is fenced: another cluster of its replication set was promoted; run "holdfast operator dr follow" here, or demote this cluster and use update-primary, both with a DR operation token',
  fencedBehind:
    'this cluster is fenced: a secondary holds writes that this cluster lacks; promote that secondary, then run "holdfast operator dr follow" here, or demote this cluster and use update-primary, both with a DR operation token',
  fencedCopy:
    'this cluster is fenced: it was restored from a snapshot, and the primary that the snapshot was taken from still serves; demote this copy and use update-primary to follow that one, or disable replication with "force" to run the copy on its own',
  ofEarlierEpoch:
    'this secondary is of an earlier epoch of its primary, which has been demoted since: it needs a new activation token',
  replaced:
    'another cluster of this replication set was promoted; use update-primary to follow it, or provide the "force" argument if it is permanently lost: its unreplicated writes are lost with it, and it is fenced if it returns',
  disableReplaced:
    'another cluster of this replication set serves; let this one follow it with update-primary (demote a primary first), and nothing is lost. With the "force" argument this one serves again as well: then two clusters accept writes (split brain), and neither has those of the other',
  twoClusters: (other: string) =>
    `Two clusters take writes now (split brain): this one and ${other}. Neither gets the writes of the other. When this one becomes a secondary again, its unreplicated writes are first saved as a stranded set.`,
  replacesBranch: (records: number, written: string) =>
    `This cluster holds writes that the primary does not have: ${walEntries(records)} or more, last written ${written}. They are kept as a stranded set before the primary's data replaces them.`,
  replacesAll: (names: string, written: string) =>
    `All data of this cluster is replaced and NOT kept, because it has no history in common with the primary: ${names}, last written ${written}. Until the first synchronization has finished, secondary/disable brings it back.`,
  sealFails: (reason: string) =>
    `the seal of this cluster does not work, so it could not unseal the new data; its data is unchanged: ${reason}`,
  strictNeedsAutoSeal:
    'the recovery keys of the primary are strict and cannot unseal a cluster with a Shamir seal: migrate this cluster to an auto seal first. Its data is unchanged',
  strictNeedsUpgrade:
    'the recovery keys of this replication set are strict, so a secondary needs an auto seal: upgrade the secondary and configure one',
  recoveryKeysReplaced:
    "This cluster keeps its own seal. The primary's key shares become its recovery keys, and the current ones stop working.",
  strictnessLost:
    "The primary's key shares are not strict: a quorum of them can decrypt the data of this cluster without its key service.",
  needsForce: (obstacles: readonly string[]) => `only "force" goes past this: ${obstacles.join(' ')}`,
  forceSkipped: (checks: readonly string[]) => `Force skipped these checks: ${checks.join(', ')}.`,
  otherCluster: (name: string, meant: string) =>
    `this cluster is ${name}, not ${JSON.stringify(meant.slice(0, 128))}: check the address`,
  noPrimaryToken:
    'the cluster that serves must authorize this one: give one of its tokens as "primary_token", or an activation token as "token"',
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
    'replication is stopped: repeated synchronizations did not reach the state of the primary; run merkle-check on both clusters, then recover',
  primaryDamaged:
    'the primary cannot send an entry, because its stored data is damaged: run merkle-check on the primary',
  otherPackageKey:
    'this secondary has already received the replication keys under a different public key: revoke this id and generate a new token',
  unprovenCertificate:
    'this secondary has shown the replication keys before, and now presents only a certificate',
  stranger:
    'the data of this cluster has no history in common with that primary; disable replication here and enable it as a secondary, which replaces all data',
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
  promotedPartialSync:
    'The data was still being synchronized and is only partially synced: some writes of the old primary are missing. See last_promotion in the replication status.',
  promotedBehind: (lost: number, mine: number, announced: number) =>
    `${walEntries(lost)} that the old primary had announced did not arrive (this cluster ends at index ${mine}, the old primary announced ${announced}). They are lost unless the old primary returns.`,
  demotedBehind: (index: number, ids: readonly string[]) =>
    `Not every secondary has confirmed the last WAL entry (index ${index}): ${ids.join(', ')}. Promoting one of these would lose writes.`,
  otherSet:
    'the token belongs to another replication set than this secondary; connecting to it would replace all data of this cluster. Provide "force" to consent',
  tokenOrAddresses: 'exactly one of "token" and "update_primary_addrs" must be provided',
  noKnownPrimary: 'this secondary has no primary whose address could be changed; provide a token',
  noAddressAnswers: 'none of the given addresses answered as the primary of this secondary',
} as const;
