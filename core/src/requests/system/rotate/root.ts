/** sys/rotate/root: replaces the root key, and warns about secondaries and backups that the change has not reached. */
import { sysRotateRoot } from '@holdfast/api/endpoints/sys-seal';
import { backUpKeys } from '../../../backup/rekey-guard.ts';
import { Refusal, withoutErrorList } from '../../../base/refusal.ts';
import { type Response, warnedWith200 } from '../../../model/logical/request.ts';
import { deleteBatchKeys } from '../../../model/tokens/imported/batch-keys.ts';
import { SEAL_TEXT } from '../../../storage/seal/texts.ts';
import { type Core, systemRoute } from '../../kernel/core.ts';

export const rotateRootRoute = systemRoute(sysRotateRoot, {
  update: ({ core, fields }) => rotateRoot(core, fields.revoke_batch_tokens),
});

/**
 * Replaces the root key that a revoked secondary has, and returns warnings. The revocation stands even if the key cannot be replaced
 * now.
 */
export async function retireRootKey(core: Core): Promise<readonly string[]> {
  const { id } = core.barrier.rootKeyInfo();
  try {
    return (await rotateRoot(core, false)).warnings ?? [];
  } catch (error) {
    if (!(error instanceof Refusal) || core.barrier.rootKeyInfo().id !== id) throw error;
    const warning = SEAL_TEXT.revokedKeepsRootKey(withoutErrorList(error.message));
    core.env.log.named('replication').write('warn', warning);
    return [warning];
  }
}

async function rotateRoot(core: Core, revokesBatchTokens: boolean): Promise<Response> {
  const { rekeyGuard } = core.replication;
  rekeyGuard.mustAllow?.();
  await rekeyGuard.admit(false, 'rotation');
  await core.seal.rotateRootKey({
    revokesBatchTokens,
    // Batch tokens of Vault or OpenBao have keys of their own.
    alsoWrite: revokesBatchTokens ? (tx) => deleteBatchKeys(tx, core.env) : undefined,
  });
  const ended = await core.replication.activations.ended().catch(() => [SEAL_TEXT.activationsEnded]);
  const [warnings, ofBackups] = await Promise.all([
    rekeyGuard.confirm('rotation').catch(() => [SEAL_TEXT.unknownReach]),
    backUpKeys(core.backups, 'rotation'),
  ]);
  return warnedWith200(warnings, [...ended, ...ofBackups]);
}
