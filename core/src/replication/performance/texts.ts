/** The messages of performance replication that clients see. Those that DR has too are in `../skeleton/texts.ts`. */

export const PERFORMANCE_TEXT = {
  alreadySecondary:
    'this cluster is a performance secondary; use update-primary to follow another primary, or disable performance replication first',
  notSecondary: 'performance replication is not enabled as a secondary',
  drEnabled:
    'this cluster takes part in DR replication, and joining a performance replication set replaces its data: disable DR replication, join, then enable DR again',
  syncAbandoned: (reason = 'see the server log') =>
    `the initial sync was abandoned, and this cluster keeps its own data: ${reason}`,
  tokenOrAddresses: 'provide either "token" or "update_primary_addrs", not both',
  noLink: 'this secondary has no credentials for a primary; provide an activation token',
  otherSet:
    'the activation token is of another performance replication set; to join that set, disable performance replication and enable it again, which replaces the data of this cluster',
  partial:
    'this performance secondary is resynchronizing its shared data with the primary; try again shortly',
  migrating:
    'this performance primary is still migrating cluster-local data, such as issued certificates, out of replicated storage; it cannot have secondaries or be demoted until "local_data_migration" in its status is null',
  promoteFiltered:
    'a paths filter keeps mounts from this secondary, so it could not serve them as the primary; promote an unfiltered secondary, or provide the "force" argument',
  filtersOnPrimary: 'paths filters are managed on the performance primary, and this cluster is not one',
  filterParameter: (name: string) =>
    `the parameter ${name} would be ignored: a paths filter takes mode, paths and dry_run, in the body of a write`,
  filterUndecided: (id: string) =>
    `The secondary "${id}" had a stricter paths filter than the primary knew of, which stays in effect until an operator decides.`,
  linkPaused: (id: string) =>
    `Replication to the secondary "${id}" is paused until an operator decides: a failover or restore may have lost a stricter paths filter.`,
  pausedByPrimary:
    'the performance primary has paused replication to this secondary until an operator writes or deletes its paths filter there',
  tokenMayPause: (id: string) =>
    `A failover or restore may have lost the latest paths filter of "${id}". Unless the secondary can report it, replication will be paused until you write or delete that filter here.`,
  tokenAfterLoss: (id: string) =>
    `This cluster has no record of "${id}" from before its last failover or restore. If a paths filter was written for it then, write it again before you use this token.`,
  copyPausesLinks:
    'This copy may lack the latest paths filters. Replication to each former secondary is paused until you write or delete its filter here.',
  filterUnconfirmed: (missing: string) =>
    `the change is in effect on this cluster, but a failover could lose its paths filter, which these have not confirmed: ${missing}. Reconnect or revoke them, or connect the filtered secondary, then write the filter again`,
  futureFilterUnconfirmed: (id: string, missing: string) =>
    `These clusters have not confirmed the paths filter: ${missing}. If one of them is promoted first, write the filter there before you activate "${id}".`,
  decideFilter:
    'Read the filter on the primary, then write it to keep or change it, or delete it to replicate every mount.',
  filtersMayBeLost:
    'The latest changes of paths filters may be lost. A filter that a performance secondary has received stays in effect, and is listed in "undecided_filters" of the performance status when that secondary connects. Replication to those in "paused_secondaries" waits for your decision. Check all filters and "known_secondaries" now.',
  filterMayBeOutdated:
    'Until this performance secondary reaches its primary, it may serve mounts that the latest changes of paths filters have removed.',
  notOnDrSecondary:
    'No DR secondary is connected. If one is promoted before it has this change, check the paths filters and "known_secondaries" there.',
  revokedAgain: (id: string) =>
    `The secondary "${id}" was revoked again: this cluster had lost its revocation.`,
  otherSecondaryId: (id: string) =>
    `this secondary has the id "${id}"; ask the primary about other secondaries`,
  disabledPartial:
    'The shared data of this cluster was being resynchronized, and is a mixture of older and newer entries.',
  unfilteredToken: (id: string, unused: readonly string[]) =>
    `No paths filter has the ID ${JSON.stringify(id)}, so this secondary gets every shared mount. No secondary uses these filters: ${unused.join(', ')}.`,
  revokedKeepsKeys:
    'The revoked cluster keeps the data that it has, and the keys for it. Rotate the secrets that it must no longer know.',
  noPrimary:
    'this performance secondary is not connected to its primary, so it cannot change shared data. The request did nothing',
  outcomeUnknown:
    'the connection to the performance primary was lost while it handled the request. The request may or may not have taken effect',
  replacedSecondary:
    'a DR secondary of this cluster was promoted and follows the performance primary in its place; rejoin this cluster as a DR secondary, or use update-primary with a new activation token',
  connectedElsewhere: 'this performance secondary is connected from another process',
  outOfService: 'the performance primary serves no requests: it is fenced, or its DR write lease has lapsed',
  strictShares:
    'the recovery keys of the performance primary are strict, and could not unseal this cluster or one of its DR secondaries: migrate the primary to a Shamir seal, or these clusters to auto seals',
  rekeyOnSecondary:
    'rekey operations can only be performed on the primary cluster when replication is activated',
  rekeyWillLack: (ids: string) =>
    `These performance secondaries are disconnected or behind: ${ids}. They unseal with the old key shares until they have caught up.`,
  keepOldShares: (ids: string) =>
    `These performance secondaries do not have the new key shares yet: ${ids}. Keep the old shares until they and their DR secondaries have caught up.`,
  snapshotBeforeSet:
    'the snapshot is older than this performance replication set, and a secondary cannot convert its data: promote this cluster first, or disable performance replication',
  partialSnapshot:
    'the snapshot was taken while the cluster was a performance secondary that resynchronized, so its shared data is a mixture of older and newer entries: restore another one, or use -force',
  copy: 'This cluster is a copy of a member of a performance replication set, so it is now a secondary without a primary. If it replaces a lost primary, promote it. To connect it as a secondary, use update-primary. To run it on its own, disable performance replication.',
  drWhileJoining:
    'this cluster is joining a performance replication set: enable DR replication when the initial sync has finished',
  drReplacesRole: (mode: string) =>
    `This cluster was a performance ${mode}. It loses that role with its data, and has the role of its DR primary when it is promoted.`,
  staleEpoch: 'it is a former primary: this secondary has followed a newer one',
  primaryStopped: 'it is a former primary: it was demoted or fenced',
  promoteReplaced: (promoted: string): string =>
    `${promoted}, and this cluster lacks its writes; use update-primary to follow it, or provide the "force" argument`,
  unknownSecondary: 'this secondary is unknown or was revoked',
  wrongSet: 'this secondary is of another replication set',
  usedByOther: 'another cluster has used this activation token',
  expired: 'the activation token has expired',
  otherPackageKey: 'the activation token was created for another public key',
  callTooLarge: 'the body is too large to pass between a performance secondary and its primary',
  tooManyCalls: 'the performance primary has too many forwarded requests; try again',
} as const;
