import {
  sysRekeyBackup,
  sysRekeyRecoveryKeyBackup,
  sysRotateRecoveryBackup,
  sysRotateRootBackup,
} from '@holdfast/api/endpoints/sys-rekey';
import { fromHex, toBase64 } from '../../../base/bytes.ts';
import { badRequest } from '../../../base/refusal.ts';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import { deleteRekeyBackup, readRekeyBackup } from '../../../storage/seal/ceremonies/rekey-backup.ts';
import { type SystemHandler, systemRoute } from '../../kernel/core.ts';

const read: SystemHandler<typeof sysRekeyBackup> = async ({ tx }) => {
  const backup = await readRekeyBackup(tx);
  if (backup === undefined) throw badRequest('no backed-up keys found');
  const base64 = Object.entries(backup.keys).map(([fingerprint, messages]) => [
    fingerprint,
    messages.map((message) => toBase64(fromHex(message) ?? new Uint8Array())),
  ]);
  return {
    data: { nonce: backup.nonce, keys: backup.keys, keys_base64: Object.fromEntries(base64) },
    topLevel: true,
  };
};

const remove: SystemHandler<typeof sysRekeyBackup> = async ({ tx }) => {
  deleteRekeyBackup(tx);
  return NO_CONTENT;
};

/**
 * The routes that read and delete the backup of encrypted key shares. All use the same stored backup, because the same shares can
 * be unseal keys on one cluster of a replication set and recovery keys on another.
 */
export const rekeyBackupRoutes = [
  systemRoute(sysRekeyBackup, { read, delete: remove }),
  systemRoute(sysRotateRootBackup, { read, delete: remove }),
  systemRoute(sysRekeyRecoveryKeyBackup, { read, delete: remove }),
  systemRoute(sysRotateRecoveryBackup, { read, delete: remove }),
];
