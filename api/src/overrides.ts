/** The overrides that are both a CLI flag and part of the API. Each says what it overrides and what can be lost (docs/force.md). */

export const OVERRIDES = {
  failover:
    'Overrides the blockers that the plan lists: a failed readiness check, or another cluster that still serves. Risk: writes that this cluster lacks are lost, and two clusters may accept writes (split brain).',
  switchover:
    'Overrides the failed readiness checks that the plan lists. It still waits for the last writes of the primary. Risk: the new primary may be unable to serve, or serve damaged data.',
  promote:
    'Overrides the refusal to promote a cluster that is still syncing, was replaced by another, has damaged data, or can open no audit device. Risk: writes that it lacks are lost, including all that an unfinished sync has fetched, and without an audit device every request fails.',
  withoutWitness:
    'Overrides the need to reach the witness of automatic failover. Risk: a primary that still reaches the witness keeps accepting writes (split brain), so stop the primary first.',
  suspend:
    'Overrides the write lease and synchronous mode until the missing secondaries have caught up. Risk: a failover loses the writes accepted meanwhile, and if a secondary was promoted already, two clusters accept writes (split brain).',
  restore:
    'Overrides the refusal of data from another cluster, or from before a rekey. Risk: the current key shares stop working, and without those of the restore point nobody can unseal. Data from another cluster replaces everything here, and nothing is kept.',
  keepKeys:
    'Overrides the refusal of a point before a rekey of this cluster, and keeps the current key shares. It excludes force. Risk: none beyond the restore itself.',
  reviveCredentials:
    'Overrides the rule that a revocation only moves forward, in order to undo a mass revocation. Risk: every token, password, secret ID, certificate and group membership of the restore point works again, also those that have leaked, and a plugin loses its later keys.',
  reviveLogins:
    'Overrides the rule that deleted users, entities and certificate logins, and removed aliases and group members, stay so. Risk: people who have left get their access back.',
  replaceOriginal:
    'Overrides the caution of a copy: the cluster that the data is from has stopped for good, and this one takes its place. Risk: if the original still runs, this cluster rotates its passwords, revokes its leases, prunes its backups and fences it.',
  dropStranded:
    'Overrides the refusal to drop a stranded set that has the only copy of a key or a revocation that is not applied, or that the primary has not reviewed. Risk: what was encrypted with that key stays unreadable, and the revoked access keeps working.',
  acceptWindow:
    'Overrides the warning that the recovery window has shrunk, by accepting the present window. Risk: nothing is deleted, but nothing reminds you of the times that can no longer be restored.',
  afterExport:
    'Overrides the refusal to serve again after a completed export. Risk: while the target runs, both servers rotate and revoke, and what was written or revoked at the target is unknown here.',
  unload:
    'Overrides the refusal to unload a snapshot that is loading or in use. Risk: a running recovery stops partway, and must be repeated.',
} as const;
