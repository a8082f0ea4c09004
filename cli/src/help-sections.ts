/** The order of long command lists in help: everyday commands first, and the rest by task. */

/** Subcommands by heading. */
export type Sections = Readonly<Record<string, readonly string[]>>;

export const COMMON: readonly string[] = [
  'read',
  'write',
  'delete',
  'list',
  'kv',
  'login',
  'status',
  'recover',
  'operator',
  'server',
  'unwrap',
];

export const OTHER: Sections = {
  'Work with secrets': ['secrets', 'patch', 'scan', 'lease', 'pki', 'transit', 'ssh', 'ssh-helper'],
  'Control access': ['auth', 'token', 'policy', 'namespace'],
  'Observe and extend the server': ['audit', 'events', 'plugin', 'version-history'],
  'Help and shell setup': ['path-help', 'print', 'completion'],
};

export const SECTIONS: Readonly<Record<string, Sections>> = {
  kv: {
    Everyday: ['get', 'put', 'patch', 'list', 'delete'],
    'Find secrets': ['scan', 'search'],
    'Manage versions': ['undelete', 'rollback', 'destroy', 'metadata', 'enable-versioning'],
  },
  operator: {
    Everyday: ['dr', 'unseal', 'members'],
    'Set up a cluster': ['deploy', 'init', 'diagnose'],
    'Manage nodes and replication': ['raft', 'step-down', 'seal', 'performance'],
    'Manage keys': ['key-status', 'rotate', 'rotate-root', 'rekey', 'generate-root'],
    'Move data': ['import', 'export', 'migrate'],
  },
  'operator dr': {
    'Start here': ['status', 'doctor'],
    'Resolve an incident': ['failover', 'demote', 'follow', 'put-back', 'switchover', 'backup'],
    'Look closer': ['readiness', 'serving', 'topology', 'lag', 'events', 'deleted'],
    'Clean up after a failover': ['report', 'stranded', 'grace', 'lost-rekey', 'failback'],
    'Prepare and rehearse': ['drill', 'auto-failover', 'safety', 'hooks', 'source'],
    'Low-level steps': ['token', 'promote', 'replace-original'],
  },
  'operator dr backup': {
    Everyday: ['status', 'list', 'run', 'verify'],
    'Go back in time': ['changes', 'restore'],
    'Manage schedules': ['configure', 'delete'],
  },
  'operator performance': {
    Everyday: ['status', 'doctor', 'readiness', 'topology'],
    'Choose what replicates': ['filter'],
    'Clean up after a promotion': ['put-back'],
  },
  'operator raft': {
    Everyday: ['list-peers', 'autopilot', 'snapshot'],
    'Add and remove nodes': ['join', 'remove-peer', 'promote', 'demote'],
  },
  'operator raft snapshot': {
    'Save and restore a whole cluster': ['save', 'inspect', 'restore'],
    'Read or recover single items': ['load', 'unload'],
  },
};
