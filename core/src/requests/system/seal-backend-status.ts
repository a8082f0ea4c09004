import { sysSealBackendStatus } from '@holdfast/api/endpoints/sys-seal';
import { rfc3339 } from '../../base/time.ts';
import type { Json } from '../../model/logical/request.ts';
import type { BackendHealth } from '../../storage/seal/seal-health.ts';
import { type SystemHandler, systemRoute } from '../kernel/core.ts';

const SHAMIR: BackendHealth = { name: 'shamir', type: 'shamir', disabled: false, healthy: true };

const read: SystemHandler<typeof sysSealBackendStatus> = async ({ core }) => {
  const health = await core.seal.checkedHealth();
  if (health.kind === 'shamir')
    return { bare: { healthy: true, backends: [backendJson(SHAMIR)], fully_wrapped: true } };
  const { misconfiguration, fullyWrapped } = health;
  const backends = health.type === 'shamir' ? [SHAMIR, ...health.backends] : health.backends;
  const since = backends.flatMap(({ unhealthySince }) => unhealthySince ?? []);
  return {
    bare: {
      healthy:
        misconfiguration === undefined && backends.every(({ disabled, healthy }) => disabled || healthy),
      ...(since.length > 0 && { unhealthy_since: rfc3339(Math.min(...since)) }),
      backends: backends.map(backendJson),
      fully_wrapped: fullyWrapped,
      ...(misconfiguration !== undefined && { error: misconfiguration }),
    },
  };
};

/** `healthy` is absent while it is unknown. */
function backendJson({ name, type, disabled, healthy, unhealthySince, error }: BackendHealth): Json {
  return {
    name,
    type,
    configured: true,
    disabled,
    ...(healthy !== undefined && { healthy }),
    ...(unhealthySince !== undefined && { unhealthy_since: rfc3339(unhealthySince) }),
    ...(error && { error: error.message }),
  };
}

export const sealBackendStatusRoute = systemRoute(sysSealBackendStatus, { read });
