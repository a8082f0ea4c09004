/** sys/export: migrating the data back to Vault or OpenBao. */
import { declareSys } from '../endpoint.ts';
import { KEY_SHARE } from '../key-share-field.ts';
import { OVERRIDES } from '../overrides.ts';

const BY_ROOT = { access: 'sudo', outsideTransaction: true } as const;
const ROOT_ONLY = 'It needs a root token; no policy grants it.';

const NONCE = {
  nonce: { type: 'string', uuid: true, pasted: true, required: true, description: 'Nonce of the export.' },
} as const;

export const sysExport = declareSys({
  path: 'export',
  synopsis: 'Prepares, shows or cancels an export to Vault or OpenBao.',
  description: `An export adds the data of this cluster to a snapshot of an empty Vault or OpenBao server, which then restores it.
The command "operator export" runs all its steps. ${ROOT_ONLY}

A dry run begins at once, and changes nothing. An export first needs a quorum of key shares at sys/export/update.`,
  fields: {
    target_address: {
      type: 'string',
      default: '',
      description: 'Address of the target, which the key holders are shown.',
    },
    target_snapshot: {
      type: 'string',
      default: '',
      sensitive: true,
      description: 'Raft snapshot of the empty target, in base64.',
    },
    target_keys: { type: 'list', sensitive: true, description: 'A quorum of the unseal keys of the target.' },
    target_plugins: {
      type: 'list',
      description:
        'Built-in plugins of the target, such as auth/approle or secret/kv, and the audit devices that its API enables, such as audit/file.',
    },
    tokens: {
      type: 'list',
      sensitive: true,
      description: 'Service tokens that must keep working. They are not stored.',
    },
    dry_run: { type: 'bool', default: false, description: 'Only report what would be exported.' },
    quick: {
      type: 'bool',
      default: false,
      description: 'Let a dry run read only the first 1,000 secrets of each KV mount.',
    },
    partial: {
      type: 'bool',
      default: false,
      description: 'Accept that the items which the report lists as losses stay behind.',
    },
    force: {
      type: 'bool',
      in: 'query',
      default: false,
      description: OVERRIDES.afterExport,
    },
  },
  operations: {
    read: { summary: 'Show the latest export.', ...BY_ROOT },
    update: {
      summary: 'Prepare an export, or begin a dry run.',
      ...BY_ROOT,
      unauditedFields: ['target_snapshot', 'target_keys', 'tokens'],
    },
    delete: { summary: 'Cancel the export.', ...BY_ROOT, status: 204 },
  },
});

export const sysExportUpdate = declareSys({
  path: 'export/update',
  synopsis: 'Accepts one key share for an export.',
  description: `Key holders need no token, only the nonce. Without a key, the response shows the progress and the address of the
target. Under an auto seal the shares are recovery keys.`,
  fields: {
    ...NONCE,
    key: KEY_SHARE,
  },
  operations: {
    update: {
      summary: 'Submit a key share.',
      access: 'unauthenticated',
      unaudited: true,
      outsideTransaction: true,
    },
  },
});

export const sysExportStart = declareSys({
  path: 'export/start',
  synopsis: 'Stops writes, and reads the data for an authorized export.',
  description: `From now on the cluster refuses writes, and rotates and revokes nothing. That ends when the export fails or is
cancelled, or when the token that prepared it has not read sys/export for 30 seconds. Only that token may call it.`,
  fields: NONCE,
  operations: { update: { summary: 'Start the export.', ...BY_ROOT } },
});

export const sysExportSnapshot = declareSys({
  path: 'export/snapshot',
  synopsis: 'Sends the snapshot of an export that is ready.',
  description: `The snapshot is encrypted with the keys of the target. Complete the export before the target restores it. Only the
token that prepared the export may call it.`,
  fields: NONCE,
  operations: { read: { summary: 'Download the snapshot.', ...BY_ROOT, stream: 'download' } },
});

export const sysExportComplete = declareSys({
  path: 'export/complete',
  synopsis: 'Takes this cluster out of service for the target of an export.',
  description: `When it succeeds, neither this cluster nor a promoted DR secondary serves clients, rotates or revokes. Only the
token that prepared the export may call it.`,
  fields: NONCE,
  operations: { update: { summary: 'Complete the export.', ...BY_ROOT } },
});
