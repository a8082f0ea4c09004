import { sysSealwrapRewrap } from '@holdfast/api/endpoints/sys-sealwrap';
import { NO_CONTENT } from '../../../model/logical/request.ts';
import type { AutoSealHealth } from '../../../storage/seal/seal-health.ts';
import { type SystemHandler, systemRoute } from '../../kernel/core.ts';

/**
 * sys/sealwrap/rewrap: reports whether the stored root key is encrypted with the current seal. That is the only entry that the
 * seal protects, so each count is 0 or 1.
 */
const read: SystemHandler<typeof sysSealwrapRewrap> = async ({ core }) => {
  const health = await core.seal.checkedHealth();
  const isDone = health.kind === 'shamir' || health.fullyWrapped;
  const isRunning = !isDone && canRewrap(health);
  const entries = {
    failed: Number(!isDone && !isRunning),
    processed: Number(!isRunning),
    succeeded: Number(isDone),
  };
  return { data: { entries, is_running: isRunning } };
};

const update: SystemHandler<typeof sysSealwrapRewrap> = async ({ core }) => {
  await core.seal.rewrap();
  return NO_CONTENT;
};

/** Whether nothing is known that stops the background rewrap. */
function canRewrap({ misconfiguration, migrationPending, backends }: AutoSealHealth): boolean {
  return (
    misconfiguration === undefined && !migrationPending && backends.every(({ healthy }) => healthy !== false)
  );
}

export const sealwrapRewrapRoute = systemRoute(sysSealwrapRewrap, { read, update });
