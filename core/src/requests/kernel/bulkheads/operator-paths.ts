/** The paths of the root namespace for which a node keeps room: health, replication, and the management of the cluster. */

/** Applications call these too. */
const OF_APPLICATIONS =
  /^sys\/(?:(?:leases\/)?(?:renew|revoke|lookup)|wrapping|tools|mfa\/validate|capabilities-self|internal)(?:\/|$)/;

export function isOperatorPath(path: string): boolean {
  return path.startsWith('sys/') && !OF_APPLICATIONS.test(path);
}
