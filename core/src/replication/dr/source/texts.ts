/** The messages of a warm standby that clients see. */

export const SOURCE_TEXT = {
  oneWay:
    'this cluster is the warm standby of a Vault or OpenBao cluster: it cannot fence that source, fail back to it or follow another primary. Change its settings with "holdfast operator dr source configure -dr-token=-"',
  noSource: 'this cluster is not the warm standby of a Vault or OpenBao cluster',
  isolated: 'this server is an isolated copy: it reaches no source',
  serves: (address: string) =>
    `the source still serves: its node ${address} is unsealed. A warm standby cannot fence it, so both would accept writes, and revoke each other's credentials (split brain). Seal or stop every node of the source, or run "switchover" for a planned cut-over`,
  mayServe: (reason: string) =>
    `the source may still serve: it refuses the health check of this cluster (${reason})`,
  orForce: 'The "force" argument overrides this',
  unusable: (problem: string) => `no snapshot can be pulled from the source: ${problem}`,
  enabled:
    'This cluster is becoming a warm standby, and serves no clients until it is promoted. After the first conversion it has the data, tokens and key shares of the source instead of its own.',
  limits: 'A warm standby cannot fence its source or fail back to it.',
  noTokenGrace:
    'Renewals after the last snapshot are lost in a failover, so a token with a short TTL may expire, and its leases with it. To let such clients carry on, set token_grace = true in the replication stanza of every node.',
  plainHttp: 'An address of the source is plain HTTP: the credential can be intercepted.',
  closed: (count: number) =>
    `Mounts and items that cannot be converted are kept closed, and do not work here: ${count}.`,
  unenforced: (count: number) =>
    `This cluster would serve without audit devices, quotas or other restrictions of the source that cannot be converted: ${count}.`,
  closedRemedy:
    '"holdfast operator dr source status -dr-token=-" lists the paths, and the plugins to install. Correct or remove them on the source, or exclude them.',
  pluginRemedy:
    'A warm standby accepts no plugin registration: register a missing plugin on the source, with a version, or here after the promotion.',
  locked: (count: number) => `Namespaces that an operator sealed on the source are locked here: ${count}.`,
} as const;

/** Returns the operator's steps once the cluster serves. They name no path of the data. */
export function stepsAfterStandby({
  lockedNamespaces = 0,
  closed = 0,
}: {
  readonly lockedNamespaces?: number;
  readonly closed?: number | undefined;
}): readonly string[] {
  const unlock = `${SOURCE_TEXT.locked(lockedNamespaces)} Run "holdfast namespace unlock PATH" for each, with a root token.`;
  return [
    'This cluster cannot fence the source or fail back to it. Keep every node of the source stopped: it would accept writes, and revoke credentials that are in use.',
    ...(lockedNamespaces > 0 ? [unlock] : []),
    ...(closed > 0 ? [`${SOURCE_TEXT.closed(closed)} "holdfast read sys/closed" lists them.`] : []),
    'Read what differs from the source, by path, with "holdfast operator raft snapshot restore -status".',
    "On this cluster, revoke the token or AppRole that pulled the source's snapshots: it can now download this cluster's snapshots.",
  ];
}
