/** The messages that DR and performance replication have in common. Clients compare them, so they stay stable. */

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

export const REPLICATION_TEXT = {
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
  catchingUp: 'replication is still catching up, try again later or provide the "force" argument',
  primaryDamaged:
    'the primary cannot send an entry, because its stored data is damaged: run merkle-check on the primary',
  sealFails: (reason: string) =>
    `the seal of this cluster does not work, so it could not unseal the new data; its data is unchanged: ${reason}`,
  strictNeedsAutoSeal:
    'the recovery keys of the primary are strict and cannot unseal a cluster with a Shamir seal: migrate this cluster to an auto seal first. Its data is unchanged',
  rotatedMeanwhile: 'the primary rotated its root key during the sync',
  awaitsSeal: (id: string) =>
    `replication waits until the seal of this cluster can wrap the primary's root key ${id}`,
  repairSeal:
    'Repair the key service, or finish the seal migration. The server log names the cause. Replication then resumes by itself.',
  lostRotation:
    'A root key rotation is missing, so a retired root key is in use. An attacker with that key can decrypt new writes, and the stranded writes of a cluster that rejoins.',
  rotateAgain:
    'If a failover has lost it, repeat sys/rotate/root on the primary, or the rekey if key shares have leaked.',
  lacksRootKey: (clusters: string) =>
    `The new root key has not reached ${clusters}. A secondary fetches it when it catches up. Promoting one before that brings the retired key back.`,
  recoveryKeysReplaced:
    "This cluster keeps its own seal. The primary's key shares become its recovery keys, and the current ones stop working.",
} as const;
