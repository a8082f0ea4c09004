/** sys/replication/dr/backup/*, and Vault's sys/storage/raft/snapshot-auto/* over the same configurations. */
import { declareSys, type Field } from '../endpoint.ts';
import { OVERRIDES } from '../overrides.ts';
import { SUDO_CONTROL } from './sys-states.ts';

const NAME = { name: { type: 'string', in: 'path', description: 'Name of the backup.' } } as const;

const DESTINATION = {
  storage_type: {
    type: 'string',
    name: true,
    choices: ['local', 'aws-s3'],
    description: '"local" for a directory on the server, "aws-s3" for an S3-compatible bucket.',
  },
  path_prefix: { type: 'string', name: true, description: 'The directory, or the prefix within the bucket.' },
  file_prefix: { type: 'string', name: true, description: 'The name of each file begins with this.' },
  aws_s3_bucket: { type: 'string', pasted: true, description: 'Name of the bucket.' },
  aws_s3_region: {
    type: 'string',
    pasted: true,
    description: 'Region of the bucket; us-east-1 when absent.',
  },
  aws_s3_endpoint: { type: 'string', pasted: true, description: 'Address of an S3 server other than AWS.' },
  aws_access_key_id: {
    type: 'string',
    pasted: true,
    description: 'Access key. Without keys the server uses its own AWS credentials, such as an IAM role.',
  },
  aws_secret_access_key: { type: 'string', pasted: true, sensitive: true, description: 'Secret key.' },
  aws_session_token: {
    type: 'string',
    pasted: true,
    sensitive: true,
    description: 'Token of temporary keys. They can list and restore files, and a schedule refuses them.',
  },
  aws_s3_force_path_style: {
    type: 'bool',
    description: 'Uses path-style addressing. The default with aws_s3_endpoint.',
  },
  aws_s3_disable_tls: { type: 'bool', description: 'Uses plain HTTP for an endpoint without a scheme.' },
  aws_s3_ca_certificate: {
    type: 'string',
    public: true,
    description: 'PEM of the CA that signed the certificate of the endpoint.',
  },
  aws_s3_server_side_encryption: {
    type: 'bool',
    description: 'Asks the bucket to encrypt with AES256, too.',
  },
  aws_s3_enable_kms: { type: 'bool', description: 'Asks the bucket to encrypt with a KMS key, too.' },
  aws_s3_kms_key: { type: 'string', pasted: true, description: 'The KMS key for aws_s3_enable_kms.' },
} as const satisfies Record<string, Field>;

const SETTINGS = {
  ...NAME,
  ...DESTINATION,
  interval: { type: 'duration', description: 'Time between full backups.' },
  increment_interval: { type: 'duration', description: 'Time between incremental backups; 0 disables them.' },
  verify_interval: { type: 'duration', description: 'Time between restore tests; 0 disables them.' },
  retain: {
    type: 'int',
    description: 'Number of full backups that are kept, each with its incremental backups.',
  },
  local_max_space: { type: 'int', description: 'Maximum total size of the files in bytes; 0 is no limit.' },
} as const satisfies Record<string, Field>;

const SETTINGS_OPERATIONS = {
  read: { summary: 'Show the settings, without the secret keys.', access: 'sudo' },
  update: { summary: 'Create a backup, or change the given settings.', ...SUDO_CONTROL, status: 204 },
  delete: { summary: 'Delete a backup schedule. Its files are kept.', ...SUDO_CONTROL, status: 204 },
} as const;

const SOURCE = {
  name: {
    type: 'string',
    name: true,
    description: 'Name of a backup, instead of the fields of a destination.',
  },
  ...DESTINATION,
  lineage: {
    type: 'string',
    pasted: true,
    description: 'Chooses among clusters that share the destination, and are unrelated or have parted.',
  },
} as const satisfies Record<string, Field>;

const TIME = {
  time: {
    type: 'string',
    pasted: true,
    description:
      'Point in time, with a time zone, such as 2026-03-01T03:12:08Z. The default is the latest backup.',
  },
} as const;

export const sysBackupConfigs = declareSys({
  path: 'replication/dr/backup/config',
  synopsis: 'Lists the scheduled backups.',
  description: 'Each backup has a destination, a schedule and a retention.',
  operations: { list: { summary: 'List the backups.', access: 'sudo' } },
});

export const sysBackupConfig = declareSys({
  path: 'replication/dr/backup/config/{name}',
  synopsis: 'Configures a scheduled backup.',
  description: `The server tests the destination before it stores the settings. They are replicated, so a promoted
secondary continues the backup. The defaults are a daily full backup and restore test, an incremental backup each
minute, and seven full backups retained.`,
  fields: SETTINGS,
  operations: SETTINGS_OPERATIONS,
});

export const sysBackupStatus = declareSys({
  path: 'replication/dr/backup/status',
  synopsis: 'Shows the status of backups and restore tests.',
  description: `The active cluster reads each destination to build the response. A DR secondary takes no backups:
with a DR operation token it shows the restore tests of its primary, and whether its own nodes can read the files.

Each item of "backups" has the "name", the recovery point "last_backup", the last passed restore test "last_verified",
"last_error", the task that is "running" or null, and the recovery "windows" and their "gaps". Its "recovery_window"
has the earliest restorable time in "from", "from_any_node" and "from_current_keys", the "lost" times, the access of the
other "nodes", and "warnings".`,
  operations: {
    read: {
      summary: 'Show the state of every backup.',
      access: 'token',
      onDrSecondary: 'dr-operation',
      states: ['active', 'dr-secondary'],
      outsideTransaction: true,
    },
  },
});

export const sysBackupRun = declareSys({
  path: 'replication/dr/backup/run/{name}',
  synopsis: 'Starts a backup now.',
  description:
    'Returns immediately. The status shows the progress and the result. A failed backup is retried until it succeeds.',
  fields: {
    ...NAME,
    full: {
      type: 'bool',
      default: false,
      description: 'Takes a full backup instead of an incremental backup.',
    },
    accept_window: {
      type: 'bool',
      default: false,
      description: OVERRIDES.acceptWindow,
    },
  },
  operations: { update: { summary: 'Start a backup.', ...SUDO_CONTROL } },
});

export const sysBackupVerify = declareSys({
  path: 'replication/dr/backup/verify/{name}',
  synopsis: 'Verifies a backup with a restore test.',
  description: `Restores the files from the destination into an isolated scratch server, compares its Merkle root
with the one that this cluster had, and checks that it serves requests. Returns immediately. The status shows the
progress and the result.`,
  fields: { ...NAME, ...TIME },
  operations: { update: { summary: 'Start a restore test.', ...SUDO_CONTROL } },
});

export const sysBackupFiles = declareSys({
  path: 'replication/dr/backup/files',
  synopsis: 'Lists the files at a destination, and the recovery window.',
  description: `Changes nothing. On a new server, specify the destination by its fields. Returns "windows", each with "from" and
"to", their "gaps", and "files", each with its "name", "kind", "time" and "restorable".`,
  fields: SOURCE,
  operations: { update: { summary: 'List the files.', ...SUDO_CONTROL } },
});

export const sysBackupRestore = declareSys({
  path: 'replication/dr/backup/restore',
  synopsis: 'Restores this cluster to a point in time.',
  description: `The server stages the restored data and verifies its Merkle root before it changes anything. Later
writes are kept as stranded writes. Revocations, audit devices, backup settings and key versions stay as they are. A gap in the files is refused, unless time or file is before it. On a new server,
specify the destination by its fields and set force.`,
  fields: {
    ...SOURCE,
    ...TIME,
    file: {
      type: 'string',
      pasted: true,
      description: 'Restores to the end of this file, instead of a time.',
    },
    force: { type: 'bool', default: false, description: OVERRIDES.restore },
    keep_keys: {
      type: 'bool',
      default: false,
      description: OVERRIDES.keepKeys,
    },
    revive_credentials: { type: 'bool', default: false, description: OVERRIDES.reviveCredentials },
    replace_original: { type: 'bool', default: false, description: OVERRIDES.replaceOriginal },
    root_token: {
      type: 'string',
      sensitive: true,
      description:
        'With force, for the backup of another cluster: adds this root token, of 24 to 128 letters and digits, to the restored data. It needs key_shares or static_keys.',
    },
    key_shares: {
      type: 'list',
      sensitive: true,
      description: 'For root_token: a quorum of the key shares of the restored time.',
    },
    static_keys: {
      type: 'list',
      sensitive: true,
      description:
        'For root_token: keys of static seals in hex, of which one has wrapped the root key of the backup.',
    },
    dry_run: {
      type: 'bool',
      default: false,
      description:
        'Only reports which files the restore would read. It does not check their contents, or whether there was a rekey.',
    },
  },
  operations: { update: { summary: 'Restore a backup.', ...SUDO_CONTROL } },
});

export const sysBackupLoad = declareSys({
  path: 'replication/dr/backup/load',
  synopsis: 'Loads a point in time beside the live data, to read or recover single items.',
  description: `Returns immediately. sys/storage/raft/snapshot-load shows the progress. The time may be later than the last
incremental backup. Without a name, the server chooses a backup that covers the time.`,
  fields: {
    name: SOURCE.name,
    ...DESTINATION,
    ...TIME,
    file: {
      type: 'string',
      pasted: true,
      description: 'Loads up to the end of this file, instead of a time.',
    },
    before_deletion: {
      type: 'string',
      pasted: true,
      description:
        'An "id" from sys/recovery/deleted. Loads up to the WAL entry before that deletion, instead of a time.',
    },
  },
  operations: { update: { summary: 'Load a backup.', ...SUDO_CONTROL } },
});

export const sysSnapshotAutoConfigs = declareSys({
  path: 'storage/raft/snapshot-auto/config',
  synopsis: 'Lists the automated snapshots.',
  description: 'The same list as sys/replication/dr/backup/config.',
  operations: { list: { summary: 'List the configurations.', access: 'sudo' } },
});

export const sysSnapshotAutoConfig = declareSys({
  path: 'storage/raft/snapshot-auto/config/{name}',
  synopsis: 'Configures automated snapshots.',
  description: `A scheduled backup with Vault's defaults: interval is required, one snapshot is kept, and
incremental backups and restore tests are disabled.`,
  fields: SETTINGS,
  operations: SETTINGS_OPERATIONS,
});

export const sysSnapshotAutoStatus = declareSys({
  path: 'storage/raft/snapshot-auto/status/{name}',
  synopsis: 'Shows the last automated snapshot.',
  description: 'Shows when the last full backup ran, where its file is, and why it failed.',
  fields: NAME,
  operations: { read: { summary: 'Show the last snapshot.', access: 'token', outsideTransaction: true } },
});
