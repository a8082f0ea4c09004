/** Redirects for the pages of released manuals that are now part of another page. Bookmarks and older Web UIs link to them. */
import { escaped } from './markdown.ts';

export const REDIRECTS: Readonly<Record<string, string>> = {
  'auto-join.html': 'raft.html#node-discovery',
  'autopilot.html': 'raft.html#autopilot',
  'aws-auth.html': 'applications.html#aws-login',
  'break-glass.html': 'keys.html#break-glass-emergency-access-and-emergency-seal',
  'closed-items.html': 'moving-in.html#open-or-delete-closed-mounts-and-items',
  'coverage.html': 'reference/coverage.html',
  'diagnose.html': 'doctor.html#check-a-configuration',
  'doctor-reference.html': 'doctor.html#reference',
  'etcd.html': 'high-availability.html#etcd-storage',
  'github.html': 'applications.html#github-login',
  'keys-reference.html': 'keys.html#reference',
  'ldap-auth.html': 'applications.html#ldap-login',
  'lost-key-service.html': 'auto-unseal.html#the-key-service-is-lost',
  'mfa.html': 'users.html#login-mfa',
  'migration-reference.html': 'moving-in.html#reference',
  'namespaces-reference.html': 'namespaces.html#reference',
  'oidc-provider.html': 'sso.html#oidc-provider',
  'outgoing.html': 'tls.html#outgoing-connections',
  'performance-replication-reference.html': 'performance-replication.html#reference',
  'performance-runbook.html': 'performance-replication.html#runbook',
  'plugins-reference.html': 'plugins.html#reference',
  'postgresql.html': 'high-availability.html#postgresql-storage',
  'recover-item-reference.html': 'recover-item.html#reference',
  'self-initialization.html': 'initialize.html#self-initialization',
  'service.html': 'install-reference.html#run-as-a-systemd-service-or-in-a-container',
  'shares.html': 'quotas.html#tenant-isolation',
  'tasks.html': 'index.html',
  'troubleshooting/access.html': 'policies.html#troubleshooting',
  'troubleshooting/backup.html': 'backup-reference.html#troubleshooting',
  'troubleshooting/damage.html': 'damage.html#troubleshooting',
  'troubleshooting/failover.html': 'failover-reference.html#troubleshooting',
  'troubleshooting/hosts.html': 'troubleshooting.html',
  'troubleshooting/keys.html': 'keys.html#troubleshooting',
  'troubleshooting/lost-writes.html': 'recovery.html#troubleshooting',
  'troubleshooting/migration.html': 'moving-in.html#troubleshooting',
  'troubleshooting/performance-replication.html': 'performance-replication.html#troubleshooting',
  'troubleshooting/quorum.html': 'raft-recovery.html#troubleshooting',
  'ui-reference.html': 'ui.html#reference',
  'upgrading-reference.html': 'upgrading.html#upgrade-notes',
};

/** The HTML at `path`. It redirects without a script, so it also works from a `file:` URL. */
export function redirectPage(path: string, target: string): string {
  const href = escaped('../'.repeat(path.split('/').length - 1) + target);
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta http-equiv="refresh" content="0; url=${href}">
<title>Moved · Holdfast manual</title>
<p>This page has <a href="${href}">moved</a>.</p>
</html>
`;
}
