/** sys/features: lists the storage features that are in use, available, or blocked by a node or secondary with an older version. */
import { sysFeatures } from '@holdfast/api/endpoints/sys-status';
import { rfc3339 } from '../../base/time.ts';
import type { Json } from '../../model/logical/request.ts';
import { FEATURES } from '../../storage/ledger/features.ts';
import { type SystemHandler, systemRoute } from '../kernel/core.ts';

const read: SystemHandler<typeof sysFeatures> = async ({ core, tx }) => {
  const { versionGate } = core.replication;
  const inUse: Record<string, Json> = {};
  const blocked: Record<string, readonly string[]> = {};
  const available: string[] = [];
  for (const feature of FEATURES) {
    const firstUse = await versionGate.firstUse(tx, feature);
    const blockers = firstUse === undefined ? await versionGate.blockers(tx, feature) : [];
    if (firstUse !== undefined)
      inUse[feature] = { since: rfc3339(firstUse.time), version: firstUse.software };
    else if (blockers.length > 0) blocked[feature] = blockers;
    else available.push(feature);
  }
  return { data: { in_use: inUse, available, blocked } };
};

export const featuresRoute = systemRoute(sysFeatures, { read });
