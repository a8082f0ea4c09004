/** By release, the results that were wrong, and that this build therefore changes. Every other change fails the check. */
import type { Correction } from './comparison.ts';

export const LAST_RELEASE = '1f8d84ee';

const WAS_204 =
  'Version 0.3.0 turned the 204 of 0.2.0 into a 200 by adding a warning, which is now in a header.';

export const CORRECTIONS: Readonly<Record<string, readonly Correction[]>> = {
  '1f8d84ee': [
    {
      change: /.*: (?:value of \S+: "?0"? became .*"semi-sync".*|lost field \S+\.durability as number)/,
      reason: 'By default, a sudden site loss on a healthy link lost acknowledged secrets and revocations.',
    },
    {
      change:
        /(?:here-document|loop over hosts|no input) on a terminal, holdfast (?!.* -yes ).*: (?:exit code 0 became (?:exit code 1|waiting for input)|lost Success!|lost next=0)/,
      reason: 'Silence, or any input before the question, confirmed a command that replaces data.',
    },
    {
      change:
        /typed on a terminal, holdfast namespace delete absent: exit code 0 after 0 questions became exit code 0 after 1 questions/,
      reason: 'It deleted all data of a tenant without a question.',
    },
    ...[
      /no token, (?:GET|POST) sys\/(?:generate-root(?:-token)?|rekey(?:-recovery-key)?)\/\w+: status [24]00 became status 403/,
      /.*: value of \S+(?:unauthenticatedAccess|enable_unauthenticated_access): \["generate-operation-token","generate-root","rekey"\] became \["generate-operation-token"\]/,
      /.* sys\/replication\/dr\/doctor\/node: value of \S+: "generate-operation-token, generate-root, rekey" became .*/,
    ].map((change) => ({
      change,
      reason:
        'By default, a caller without a token could cancel a rekey or a root generation. Vault 2.0 answers 403.',
    })),
    {
      change: /warning, POST auth\/approle-typo\/role\/a: status 200 became status 400/,
      reason: 'The role was stored without the restriction whose name was misspelled.',
    },
    {
      change: /.*, DELETE sys\/plugins\/catalog\/(?:absent|mistyped): status 200 became status 400/,
      reason: 'Without the type of the plugin, the request succeeded and deregistered nothing.',
    },
    {
      change: /.*(?:operator (?:dr|performance) revived|sys\/replication\/(?:dr|performance)\/revived).*/,
      reason:
        'Revoked credentials worked until somebody ran this command, which could also grant access. A rejoin now applies them.',
    },
  ],
  '03d203d9': [
    {
      change:
        /(?:here-document|loop over hosts|no input) on a terminal, .*: (?:exit code 1|waiting for input) became exit code 0/,
      reason:
        "The confirmation took the script's next line as its answer, or outlasted it. Version 0.3.0 succeeded.",
    },
    {
      change:
        /after a restore, (?:POST auth\/token\/revoke-orphan|\w+ auth\/approle\/role\/\w+\/secret-id(?:-accessor)?\/destroy|DELETE (?:transit\/keys|auth\/cert\/crls)\/\w+): status 204 became status 40[04]/,
      reason:
        'The restore had lost nothing, so the name was a mistake, and the item that was meant still worked.',
    },
    {
      change:
        /after a failover, POST auth\/approle\/role\/\w+\/secret-id(?:-accessor)?\/destroy: status 204 became status 40[04]/,
      reason: 'A mistyped role or accessor reported success, while the secret ID still logged in.',
    },
    {
      change: /after a failover, GET sys\/features: lost field \.data\.in_use\.local-ended-items.*/,
      reason: 'A mistyped name after a restore that lost nothing started the feature, which ends downgrades.',
    },
    {
      change: /after a failover, DELETE ssh(?:-gone\/config\/ca|\/issuer\/\S+): status 200 became status 204/,
      reason: 'It deleted nothing. The 200 came from a false warning about new key material.',
    },
  ],
  '6d6508ce': [
    {
      change: /.* GET sys\/config\/state\/sanitized: gained field \.data\.vault_api_level/,
      reason: 'The check itself has set it.',
    },
    ...[
      'warning, POST auth/ldap-moved/config',
      'warning, POST ldap-moved/config',
      'warning, POST ldap-policy/config',
      'warning, POST auth/aws-moved/config/client',
      'warning, POST aws-moved/config/root',
      'warning, POST database-moved/config/a',
      'warning, POST database-user/config/a',
      'warning, POST auth/kubernetes-reviewer/config',
      'repeat, DELETE sys/namespaces/ns-gone',
      'absent, DELETE sys/namespaces/absent',
      'DR secondary down, POST sys/replication/performance/primary/paths-filter/c',
    ].map((step) => ({ change: new RegExp(`${step}: status 200 became status 204`), reason: WAS_204 })),
    {
      change: /recovery, holdfast recover .* identity\/: exit code 0 became exit code 2/,
      reason:
        'An entity stayed missing, and the documented exit code for an item that was not recovered is 2.',
    },
    {
      change: /after a rekey, POST sys\/replication\/dr\/secondary\/enable: status 400 became status 200/,
      reason: 'The activation token had not expired, and 0.2.0 accepted it.',
    },
    {
      change:
        /both secondaries down, holdfast operator performance filter set .*: exit code 2 became exit code 0/,
      reason:
        'The filter was stored, and no failover can connect a secondary of that ID by itself. Version 0.2.0 succeeded.',
    },
  ],
  de73b59: [
    // These are not corrections, but breaking changes that cannot be undone.
    ...[
      /.* backup verify: lost label Root of the (?:cluster|restore)/,
      /.* backup status: lost label Last proof/,
      /.* dr lag: lost column (?:Standby|Records)/,
      /.* dr drill .*: lost label (?:Root|Calls kept inside)/,
      /.* lost metric vault_core_replication_(?:dr|performance)_(?:primary|secondary)\{\}/,
    ].map((change) => ({
      change,
      reason: 'Version 0.3.0 released another label, so going back would be a second break.',
    })),
    {
      change: /DR secondary, metrics: lost metric vault_core_locked_users\{\}/,
      reason: 'The gauge was stale: it counted the data that the cluster had before it became a secondary.',
    },
    {
      change: /both secondaries down, POST \S+\/paths-filter\/c: status 204 became status 504/,
      reason:
        'No other cluster has the filter, so a failover would send the filtered data although the write had succeeded.',
    },
  ],
};
