/** sys/rotate/root: replaces the root key, and warns about secondaries and backups that the change has not reached. */
import { sysRotateRoot } from '@holdfast/api/endpoints/sys-seal';
import { backUpKeys } from '../../../backup/rekey-guard.ts';
import { warnedWith200 } from '../../../model/logical/request.ts';
import { deleteBatchKeys } from '../../../model/tokens/imported/batch-keys.ts';
import { SEAL_TEXT } from '../../../storage/seal/texts.ts';
import { type SystemHandler, systemRoute } from '../../kernel/core.ts';

const update: SystemHandler<typeof sysRotateRoot> = async ({ core, fields }) => {
  const { rekeyGuard } = core.replication;
  rekeyGuard.mustAllow?.();
  await rekeyGuard.admit(false, 'rotation');
  await core.seal.rotateRootKey({
    revokesBatchTokens: fields.revoke_batch_tokens,
    // Batch tokens of Vault or OpenBao have keys of their own.
    alsoWrite: fields.revoke_batch_tokens ? (tx) => deleteBatchKeys(tx, core.env) : undefined,
  });
  const ended = await core.replication.activations.ended().catch(() => [SEAL_TEXT.activationsEnded]);
  const [warnings, ofBackups] = await Promise.all([
    rekeyGuard.confirm('rotation').catch(() => [SEAL_TEXT.unknownReach]),
    backUpKeys(core.backups, 'rotation'),
  ]);
  return warnedWith200(warnings, [...ended, ...ofBackups]);
};

export const rotateRootRoute = systemRoute(sysRotateRoot, { update });
