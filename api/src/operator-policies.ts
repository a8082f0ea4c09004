/**
 * The policies of a deployment's operators. `ON_CALL_NEEDS` is the only list of the rights that the runbook requires: the policy,
 * its copy in the manual and the doctor's check derive from it.
 *
 * No on-call rule reads a secret, writes a policy or a login, creates a token or enrolls a new cluster.
 */

export type OperatorCapability = 'read' | 'update' | 'delete' | 'list' | 'recover' | 'sudo';

export type OnCallNeed = {
  /** Completes "The token may …". */
  readonly task: string;
  /** As in a policy: `+` is one segment, and a final `*` any suffix. Each path occurs once. */
  readonly path: string;
  /** One path that the pattern matches, which stands for all in a check. */
  readonly samplePath: string;
  readonly capabilities: readonly OperatorCapability[];
};

/** For each task, the capabilities that it needs on each path. */
type Tasks = Readonly<Record<string, Readonly<Record<string, readonly OperatorCapability[]>>>>;

const DR = 'sys/replication/dr';
const PERFORMANCE = 'sys/replication/performance';
const RAFT = 'sys/storage/raft';

const FAIL_OVER = 'fail over and switch over';
const REJOIN = 'rejoin a cluster, and revoke a secondary';

const TASKS: Tasks = {
  [FAIL_OVER]: {
    [`${DR}/failover`]: ['update'],
    [`${DR}/switchover`]: ['update'],
    [`${DR}/secondary/promote`]: ['update'],
    [`${DR}/primary/demote`]: ['update'],
  },
  [REJOIN]: {
    [`${DR}/follow`]: ['update'],
    [`${DR}/failback`]: ['update'],
    [`${DR}/secondary/update-primary`]: ['update'],
    [`${DR}/secondary/generate-public-key`]: ['update'],
    [`${DR}/primary/rejoin-token`]: ['update', 'sudo'],
    [`${DR}/primary/revoke-secondary`]: ['update'],
    [`${DR}/lost-rekey/+`]: ['update'],
    [`${DR}/primary/carried-rekey`]: ['update', 'sudo'],
  },
  // `stranded/+` leaves out `stranded/ID/records`, which has the values.
  'put back lost writes': {
    [`${DR}/put-back*`]: ['read', 'update', 'sudo'],
    [`${DR}/stranded`]: ['read', 'sudo'],
    [`${DR}/stranded/+`]: ['read', 'delete', 'sudo'],
    [`${DR}/secondary/stranded`]: ['read', 'sudo'],
    [`${DR}/secondary/stranded/+`]: ['read', 'delete', 'sudo'],
    [`${DR}/grace`]: ['read', 'delete', 'sudo'],
  },
  'control automatic failover and the write lease': {
    [`${DR}/auto-failover*`]: ['read', 'update', 'sudo'],
    [`${DR}/safety*`]: ['read', 'update', 'sudo'],
    [`${DR}/hooks/test`]: ['update', 'sudo'],
  },
  'run the doctor and drills': {
    [`${DR}/doctor`]: ['read', 'update', 'sudo'],
    [`${DR}/doctor/*`]: ['read', 'update', 'sudo'],
    [`${DR}/drill/*`]: ['read', 'update'],
    [`${DR}/source`]: ['read'],
    'sys/features': ['read'],
    'sys/metrics': ['read'],
  },
  'run, verify and restore backups': {
    [`${DR}/backup/status`]: ['read'],
    [`${DR}/backup/files`]: ['update', 'sudo'],
    [`${DR}/backup/run/+`]: ['update', 'sudo'],
    [`${DR}/backup/verify/+`]: ['update', 'sudo'],
    [`${DR}/backup/restore`]: ['update', 'sudo'],
  },
  // Mounts and namespaces need `sudo`, at any depth. By itself, `sudo` allows no operation.
  'recover deleted items without reading them': {
    [`${DR}/backup/load`]: ['update', 'sudo'],
    [`${RAFT}/snapshot-load*`]: ['read', 'update', 'delete', 'list'],
    'sys/recovery/*': ['read', 'update', 'delete'],
    'sys/recovery/recover': ['update'],
    '*': ['recover', 'sudo'],
  },
  'inspect and repair a Raft cluster': {
    'sys/ha-status': ['read'],
    'sys/step-down': ['update', 'sudo'],
    [`${RAFT}/configuration`]: ['read', 'update'],
    [`${RAFT}/autopilot/state`]: ['read', 'update'],
    [`${RAFT}/autopilot/configuration`]: ['read'],
    [`${RAFT}/remove-peer`]: ['update'],
  },
  'repair damaged data and restart replication': {
    'sys/replication/merkle-check': ['read', 'update'],
    'sys/replication/reindex': ['update', 'sudo'],
    'sys/replication/recover': ['update'],
    [`${DR}/secondary/merkle-check`]: ['update'],
    [`${DR}/secondary/reindex`]: ['update', 'sudo'],
    [`${DR}/secondary/recover`]: ['update'],
  },
  'revoke credentials and seal a node': {
    'auth/token/revoke-accessor': ['update'],
    'sys/leases/revoke-prefix/*': ['update', 'sudo'],
    'sys/seal': ['update', 'sudo'],
  },
  // While every audit device fails, no administrator can log in.
  'disable a failing audit device': {
    'sys/audit': ['read', 'sudo'],
    'sys/audit/*': ['delete', 'sudo'],
  },
  'rotate the root key': {
    'sys/rotate/root': ['update', 'sudo'],
    'sys/key-status': ['read'],
  },
  'submit key shares for a rekey or a new token': {
    'sys/rekey/init': ['read', 'update', 'delete'],
    'sys/rekey/update': ['update'],
    'sys/rekey/verify': ['read', 'update', 'delete'],
    'sys/rekey-recovery-key/+': ['read', 'update', 'delete'],
    'sys/generate-root/+': ['read', 'update', 'delete'],
    [`${DR}/secondary/generate-operation-token/+`]: ['read', 'update', 'delete'],
  },
  'promote and rejoin performance clusters': {
    [`${PERFORMANCE}/doctor`]: ['update', 'sudo'],
    [`${PERFORMANCE}/secondary/promote`]: ['update'],
    [`${PERFORMANCE}/secondary/update-primary`]: ['update'],
    [`${PERFORMANCE}/primary/demote`]: ['update'],
    [`${PERFORMANCE}/primary/rejoin-token`]: ['update', 'sudo'],
    [`${PERFORMANCE}/primary/revoke-secondary`]: ['update'],
    [`${PERFORMANCE}/primary/paths-filter*`]: ['read', 'update', 'delete', 'list'],
    [`${PERFORMANCE}/primary/dynamic-filter/+`]: ['read'],
    [`${PERFORMANCE}/put-back*`]: ['read', 'update', 'sudo'],
    [`${PERFORMANCE}/stranded`]: ['read', 'sudo'],
    [`${PERFORMANCE}/stranded/+`]: ['read', 'delete', 'sudo'],
    [`${PERFORMANCE}/retained`]: ['read', 'sudo'],
  },
};

/** Parameter constraints that are added to the rule of a path. */
const CONSTRAINTS: Readonly<Record<string, string>> = {
  // A copy under a new name would be readable by other policies, and its logins would belong to no disabled entity.
  'sys/recovery/recover': 'allowed_parameters = { to = [""], "*" = [] }',
  // With these parameters, the caller could install another cluster's keys and tokens, whose owner would then be root on a node
  // that has the seal key and the backups. Only an administrator lets a copy replace its original.
  [`${DR}/backup/restore`]: 'denied_parameters = { force = [true], replace_original = [true] }',
  [`${DR}/secondary/update-primary`]: 'denied_parameters = { force = [true] }',
  [`${PERFORMANCE}/secondary/update-primary`]: 'allowed_parameters = { token = ["rejoin.*"], "*" = [] }',
};

/** The part of the runbook that moves the primary role. Lost writes can be listed, but neither put back nor dropped. */
const FAILOVER_TASKS: Tasks = {
  ...Object.fromEntries(Object.entries(TASKS).filter(([task]) => task === FAIL_OVER || task === REJOIN)),
  'list lost writes': {
    [`${DR}/put-back*`]: ['read', 'sudo'],
    [`${DR}/stranded`]: ['read', 'sudo'],
    [`${DR}/secondary/stranded`]: ['read', 'sudo'],
  },
  'pause automatic failover, and suspend the write lease': {
    [`${DR}/auto-failover`]: ['read', 'sudo'],
    [`${DR}/auto-failover/+`]: ['update', 'sudo'],
    [`${DR}/safety*`]: ['read', 'update', 'sudo'],
  },
  'read the status, and run the doctor': {
    [`${DR}/doctor`]: ['read', 'update', 'sudo'],
    [`${DR}/doctor/*`]: ['read', 'update', 'sudo'],
    [`${DR}/backup/status`]: ['read'],
    [`${DR}/drill/status`]: ['read'],
    [`${DR}/source`]: ['read'],
    'sys/features': ['read'],
    'sys/metrics': ['read'],
    'sys/ha-status': ['read'],
    'sys/key-status': ['read'],
    [`${RAFT}/configuration`]: ['read', 'update'],
    [`${RAFT}/autopilot/state`]: ['read', 'update'],
    [`${RAFT}/autopilot/configuration`]: ['read'],
  },
};

export const ON_CALL_NEEDS: readonly OnCallNeed[] = needsOf(TASKS);
export const ON_CALL_FAILOVER_NEEDS: readonly OnCallNeed[] = needsOf(FAILOVER_TASKS);

/** The name of the policy, and of the token role. */
export const ON_CALL = 'on-call';
/** The name of the smaller policy, which covers only failovers, and of its token role. */
export const ON_CALL_FAILOVER = 'on-call-failover';
export const ADMIN = 'admin';

export const ON_CALL_POLICY: string = policyOf(TASKS);
export const ON_CALL_FAILOVER_POLICY: string = policyOf(FAILOVER_TASKS);

export const ADMIN_POLICY = `# Whoever writes policies can grant themselves any right, so this policy has every capability.
# Do not combine it with "${ON_CALL}", whose more specific rules would take precedence.
path "*" {
  capabilities          = ["create", "read", "update", "patch", "delete", "list", "scan", "recover", "subscribe", "sudo"]
  subscribe_event_types = ["*"]
}
`;

/** The body for `auth/token/roles/on-call`. Only an orphan batch token is valid on a DR secondary. */
export const ON_CALL_ROLE = {
  allowed_policies: [ON_CALL],
  orphan: true,
  renewable: false,
  token_type: 'batch',
} as const;

/** The `ttl` for `auth/token/create/on-call`: 30 days, within the default `max_lease_ttl`. */
export const ON_CALL_TTL = '720h';

export const ON_CALL_FAILOVER_ROLE = { ...ON_CALL_ROLE, allowed_policies: [ON_CALL_FAILOVER] } as const;

/** The role that issues a token with these policies; undefined if it has neither on-call policy. */
export function onCallRoleOf(policies: readonly string[]): string | undefined {
  return [ON_CALL, ON_CALL_FAILOVER].find((name) => policies.includes(name));
}

function needsOf(tasks: Tasks): readonly OnCallNeed[] {
  return Object.entries(tasks).flatMap(([task, rules]) =>
    Object.entries(rules).map(([path, capabilities]) => ({
      task,
      path,
      samplePath: path.replace(/(?<=[^/])\*$/, '').replace(/[+*]/g, 'any'),
      capabilities,
    })),
  );
}

function policyOf(tasks: Tasks): string {
  return Object.entries(tasks)
    .map(([task, rules]) => {
      const lines = Object.entries(rules).map(([path, capabilities]) => {
        const granted = `capabilities = ["${capabilities.join('", "')}"]`;
        return path in CONSTRAINTS
          ? `path "${path}" {\n  ${granted}\n  ${CONSTRAINTS[path]}\n}\n`
          : `path "${path}" { ${granted} }\n`;
      });
      return `# May ${task}.\n${lines.join('')}`;
    })
    .join('\n');
}
