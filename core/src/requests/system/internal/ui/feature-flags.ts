/** sys/internal/ui/feature-flags: none exist. Bare JSON without envelope, as user interfaces expect. */
import { sysInternalUiFeatureFlags } from '@holdfast/api/endpoints/sys-internal';
import type { Response } from '../../../../model/logical/request.ts';
import { systemRoute } from '../../../kernel/core.ts';

async function read(): Promise<Response> {
  return { bare: { feature_flags: [] } };
}

export const internalUiFeatureFlagsRoute = systemRoute(sysInternalUiFeatureFlags, { read });
