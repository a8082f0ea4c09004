/** sys/rotate: rotates the encryption key, and sets when that happens automatically. */
import { sysRotate, sysRotateConfig, sysRotateKeyring } from '@holdfast/api/endpoints/sys-seal';
import { badRequest } from '../../base/refusal.ts';
import { goDuration } from '../../base/time.ts';
import { NO_CONTENT } from '../../model/logical/request.ts';
import {
  INTERVAL_MS_MIN,
  OPERATIONS_MAX,
  OPERATIONS_MIN,
  putRotationConfig,
  type RotationConfig,
  readRotationConfig,
} from '../../storage/seal/rotation.ts';
import { type SystemHandler, systemRoute } from '../kernel/core.ts';

const update: SystemHandler<typeof sysRotate> = async ({ core, tx }) => {
  await core.barrier.rotate(tx);
  return NO_CONTENT;
};

export const rotateRoute = systemRoute(sysRotate, { update });
export const rotateKeyringRoute = systemRoute(sysRotateKeyring, { update });

const read: SystemHandler<typeof sysRotateConfig> = async ({ tx }) => {
  const { maxOperations, intervalMs, enabled } = await readRotationConfig(tx);
  return {
    data: {
      max_operations: maxOperations,
      enabled,
      interval: intervalMs === 0 ? 0 : goDuration(intervalMs),
    },
  };
};

const configure: SystemHandler<typeof sysRotateConfig> = async ({ tx, fields }) => {
  const now = await readRotationConfig(tx);
  const next: RotationConfig = {
    maxOperations: fields.max_operations ?? now.maxOperations,
    intervalMs: fields.interval ?? now.intervalMs,
    enabled: fields.enabled ?? now.enabled,
  };
  if (next.intervalMs !== 0 && next.intervalMs < INTERVAL_MS_MIN) {
    throw badRequest(`interval must be greater or equal to ${goDuration(INTERVAL_MS_MIN)}`);
  }
  if (next.maxOperations < OPERATIONS_MIN || next.maxOperations > OPERATIONS_MAX) {
    throw badRequest(`max_operations must be in the range [${OPERATIONS_MIN},${OPERATIONS_MAX}]`);
  }
  putRotationConfig(tx, next);
  return NO_CONTENT;
};

export const rotateConfigRoute = systemRoute(sysRotateConfig, { read, update: configure });
