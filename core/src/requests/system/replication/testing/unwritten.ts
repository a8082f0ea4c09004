/**
 * The writing endpoints that every-write.ts has no step for, by reason. Each is `<backend> <path>`; the other paths of the same
 * declaration count with it.
 */
export const of = (backend: string, paths: string): string[] =>
  paths
    .trim()
    .split(/\s+/)
    .map((path) => `${backend} ${path}`);
const below = (folder: string, paths: string) =>
  of('sys', paths).map((line) => line.replace(' ', ` ${folder}/`));

export const UNWRITTEN: Readonly<Record<string, readonly string[]>> = {
  'It acts on this node or on the role of this cluster. What it stores is in no WAL entry, so no failover loses it.':
    [
      ...of(
        'sys',
        'init seal unseal step-down loggers loggers/{name} replication/merkle-check replication/recover',
      ),
      ...below(
        'replication/dr',
        `backup/files backup/load backup/restore backup/run/{name} drill/finish drill/request drill/start drill/verify doctor doctor/node hooks/test reindex
      primary/demote primary/disable primary/enable primary/revoke-secondary primary/secondary-token primary/rejoin-token safety/resume safety/suspend
      failback failover follow replace-original switchover source source/enable source/key auto-failover auto-failover/pause auto-failover/resume`,
      ),
      ...below(
        'replication/dr/secondary',
        `config/reload/{subsystem} disable enable generate-operation-token/attempt generate-operation-token/update
      generate-public-key merkle-check operation-token/delete promote recover reindex stranded/{id} update-primary`,
      ),
      ...below(
        'storage/raft',
        'autopilot/state bootstrap/answer bootstrap/challenge configuration demote join promote remove-peer snapshot snapshot-force snapshot-convert snapshot-dry-run snapshot-load snapshot-load/{snapshot_id} snapshot-auto/snapshot-load/{name} conversion',
      ),
    ],
  'It restarts processes, as a promotion does too.': below('plugins/reload', 'backend {type}/{name...}'),
  'It needs the binary of a plugin. It is put back, and has a test of its own in plugins/replication.test.ts.':
    below('plugins', 'catalog/{type} catalog/{type}/{name...} pins/{type}/{name...}'),
  'It needs Raft storage. scenarios/autopilot-settings.slow.test.ts loses its write.': below(
    'storage/raft',
    'autopilot/configuration',
  ),
  'It needs a loaded snapshot, and writes the keys of other endpoints. recovery/replication.slow.test.ts puts its writes back.':
    below('recovery', 'recover status/{id}'),
  'It needs converted data. If its write is lost, sys/closed lists the mount or item again.': below(
    'closed',
    'items/{id} mounts/{accessor}/open',
  ),
  'An export stores only its marker, and fails unless every DR secondary has that.': of(
    'sys',
    'export export/update export/start export/complete',
  ),
  'It stores nothing: it computes an answer, keeps its state in memory, or always refuses.': [
    ...of('sys', 'decode-token generate-root/attempt rekey/init rekey-recovery-key/init sealwrap/rewrap'),
    ...below(
      'replication/performance',
      `primary/enable primary/demote primary/disable primary/secondary-token primary/rejoin-token primary/revoke-secondary
      secondary/enable secondary/promote secondary/disable secondary/update-primary secondary/generate-public-key
      doctor reindex stranded/{id}`,
    ),
    ...of(
      'pki',
      'root/sign-self-issued issuer/{issuer_ref}/resign-crls issuer/{issuer_ref}/sign-revocation-list ocsp',
    ),
    ...of('database', 'reset/{name}'),
    ...of('identity', 'oidc/introspect oidc/provider/{name}/userinfo'),
    ...of('jwt', 'oidc/auth_url'),
    ...of('kv-v2', '{path...}'),
    ...of('transit', 'keys/{name}/csr'),
  ],
  'It creates a token, which stays lost with a reason, and may create an entity, which is put back.': [
    ...of('sys', 'generate-root/update'),
    ...of('aws-auth', 'login'),
    ...of('cert', 'login'),
    ...of('github', 'login'),
    ...of('jwt', 'login oidc/callback'),
    ...of('kubernetes', 'login'),
    ...of('ldap-auth', 'login/{username...}'),
    ...of('userpass', 'login/{username}'),
  ],
  'It creates a lease, which is put back. The engine finds the IAM user by itself too (engines/aws/failover.slow.test.ts).':
    of('aws', 'creds/{name}'),
  'It creates or spends an authorization code. No code outlives a promotion: the user logs in again.': of(
    'identity',
    'oidc/provider/{name}/authorize oidc/provider/{name}/token',
  ),
  'A rekey needs the key holders. It is listed as sys/rekey/update, and "follow" carries it over.': of(
    'sys',
    `rekey/update rekey/verify rekey/backup replication/dr/lost-rekey/carry-over replication/dr/lost-rekey/confirm
    replication/dr/primary/carried-rekey rekey-recovery-key/update rekey-recovery-key/verify rekey/recovery-key-backup`,
  ),
  'A root key is never put back. Its loss is listed and reported (scenarios/dr-rotation.slow.test.ts).': of(
    'sys',
    'rotate/root',
  ),
  'It discards data that is out of reach. After a failover that loses it, the data is listed as retained again.':
    of('sys', 'replication/performance/retained/{id}'),
  'It clears what has expired or notes progress. This cluster does the same by itself.': [
    ...of('sys', 'leases/tidy replication/dr/grace replication/dr/backup/verify/{name}'),
    ...of('approle', 'tidy/secret-id'),
    ...of(
      'aws-auth',
      'tidy/identity-accesslist tidy/identity-whitelist tidy/roletag-denylist tidy/roletag-blacklist',
    ),
    ...of('token', 'tidy'),
    ...of('pki', 'tidy tidy-cancel'),
  ],
  'It writes the entries of endpoints that have a step, and is listed under their paths.': [
    ...below(
      'import',
      'accessor aws-denied-tag aws-role entity group mfa-enforcement mfa-method mfa-secret oidc-client pki-certificate pki-issuer pki-key revocation-list secret-id secret ssh-issuer',
    ),
    ...of(
      'sys',
      'raw/{path...} replication/dr/put-back/{id} replication/performance/put-back/{id} leases/revoke-force/{prefix...} leases/revoke-prefix/{prefix...}',
    ),
    ...of('transit', 'keys/{name}/import keys/{name}/import_version keys/{name}/set-certificate'),
  ],
  'It is put back, and has a test of its own in put-back.slow.test.ts, revived.slow.test.ts or tests/acceptance/put-back.test.ts.':
    [
      ...of(
        'sys',
        'leases/renew locked-users/{mount_accessor}/unlock/{alias_identifier...} replication/dr/backup/config/{name} storage/raft/snapshot-auto/config/{name}',
      ),
    ],
  'It needs a user who logs in. Its writes are put back, and have a test of their own in engines/identity/mfa/replication.test.ts.':
    [...of('sys', 'mfa/validate'), ...of('identity', 'mfa/method/totp/generate mfa/method/totp/self-enroll')],
  'The promoted cluster finds the password by itself. It is put back too, and has a test of its own in directory/put-back.test.ts.':
    [...of('ldap', 'rotate-root'), ...of('ldap-auth', 'config/rotate-root')],
  'It needs the data of a Vault. It is put back, and has a test of its own in converters/tokens/keys.test.ts.':
    of('sys', 'import/batch-tokens'),
  'It needs a performance primary. It is put back, and has a test of its own in replication/performance/filters/filters.slow.test.ts.':
    of('sys', 'replication/performance/primary/paths-filter/{id}'),
  'It writes the key of config/client, which has a step. The AWS engine has one for the rotation that both share.':
    of('aws-auth', 'config/rotate-root'),
  'ACME accounts and certificates are put back. Orders stay lost with a reason: clients order again.': of(
    'pki',
    'acme/new-account acme/mgmt/account/keyid/{keyid}',
  ),
};
