/**
 * Put-back rules for quotas, in any namespace. No reload is needed, because the server watches their keys. A lost write restricts
 * if it may tighten a limit.
 */

import { sameJson } from '../../../../base/json.ts';
import { badRequest } from '../../../../base/refusal.ts';
import {
  copyingBy,
  type LostRule,
  lostDocument,
  nameBelow,
  type PutBack,
  type PutBackContext,
  RESTRICTS,
  settingRow,
  unlessDeleted,
  versionsOf,
} from '../../../../model/logical/lost-writes.ts';
import {
  CONFIG,
  QUOTA_TYPES,
  type Quotas,
  type QuotaType,
  quotaFolder,
} from '../../../../model/mounts/quotas.ts';
import { liveChain } from '../../../../model/namespaces/registry.ts';
import type { Core } from '../../../kernel/core.ts';
import { conflictingQuota, storeQuota } from '../../quotas/scope.ts';

type Stored = Quotas[QuotaType];

export function quotaRules(core: Core): readonly LostRule[] {
  return [
    ...QUOTA_TYPES.flatMap((type) => [quotas(core, type, false), quotas(core, type, true)]),
    settingRow(CONFIG, 'quotas/config', unlessDeleted),
  ];
}

function quotas(core: Core, type: QuotaType, isLocal: boolean): PutBack {
  const folder = quotaFolder(type, isLocal);
  // A shared quota may have the same name, and is another write.
  const suffix = isLocal ? '/local' : '';
  return {
    kind: 'quota',
    pathOf: (key) =>
      key.startsWith(folder) ? `quotas/${type}/${key.slice(folder.length)}${suffix}` : undefined,
    locate: async (_at, rows) => `quotas/${type}/${nameBelow(folder, rows)}`,
    plan: copyingBy((at, rows, copy) => {
      const lost = lostDocument<Stored>(rows);
      return lost === undefined ? copy() : putBack(core, at, type, lost);
    }),
    async restrictions(at, rows) {
      const { lost, here } = await versionsOf<Stored>(at, rows);
      return lost === undefined || (here !== undefined && onlyRaises(here, lost)) ? [] : [RESTRICTS];
    },
  };
}

async function putBack(core: Core, { tx }: PutBackContext, type: QuotaType, lost: Stored): Promise<void> {
  const conflicting = await conflictingQuota(tx, type, lost);
  if (conflicting !== undefined)
    throw badRequest(`the quota "${conflicting.name}" limits the same path: delete it first`);
  if ((await liveChain(tx, lost.namespace)) === undefined)
    throw badRequest('this cluster lacks the namespace of the quota: put that back first');
  await storeQuota(core, tx, type, lost);
}

/** Whether the lost change only raises a limit. */
function onlyRaises(here: Stored, lost: Stored): boolean {
  if ('maxLeases' in here)
    return (
      'maxLeases' in lost &&
      lost.maxLeases >= here.maxLeases &&
      sameJson({ ...lost, maxLeases: here.maxLeases }, here)
    );
  return 'rate' in lost && lost.rate >= here.rate && sameJson({ ...lost, rate: here.rate }, here);
}
