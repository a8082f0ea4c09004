/** The paths of the root namespace for which a node reserves capacity: health, replication, and the management of the cluster. */

/** Paths below `sys/` that applications call too, and that get no reserved capacity. */
const APPLICATION_PATHS =
  /^sys\/(?:(?:leases\/)?(?:renew|revoke|lookup)|wrapping|tools|mfa\/validate|capabilities-self|internal)(?:\/|$)/;

export function isOperatorPath(path: string): boolean {
  return path.startsWith('sys/') && !APPLICATION_PATHS.test(path);
}
