/** The endpoints that export the writes of a stranded set, page by page. */
import {
  sysReplicationDrSecondaryStrandedRecords,
  sysReplicationDrStrandedRecords,
} from '@holdfast/api/endpoints/sys-replication';
import { sysReplicationPerformanceStrandedRecords } from '@holdfast/api/endpoints/sys-replication-performance-operations';
import { readDocument } from '../../../../backends/engines/document.ts';
import { paceOf, runPaced } from '../../../../base/pace.ts';
import { badRequest, notFound } from '../../../../base/refusal.ts';
import { rfc3339 } from '../../../../base/time.ts';
import type { Json, Response } from '../../../../model/logical/request.ts';
import { type Core, systemRoutes } from '../../../kernel/core.ts';
import { setId } from '../stranded.ts';
import { namesOf } from './names.ts';
import { secretLocator } from './stored-places.ts';

const RECORDS_MAX = 1000;

/**
 * Returns one page of a set's writes. Values are decrypted only for keys that hold a client's secret. Throws Refusal 404 for an
 * unknown ID.
 */
async function exportSet(core: Core, id: string, from: number, limit: number): Promise<Response> {
  if (from < 0 || limit < 1 || limit > RECORDS_MAX)
    throw badRequest(`limit must be between 1 and ${RECORDS_MAX}`);
  const fullId = await setId(core, id);
  // Read the keys first: their mounts decide which values may be decrypted.
  const keys = await core.replication.exportStranded(fullId, { from, limit }, () => false);
  const locate = await secretLocator(core, keys.records ?? []);
  const { records, next } = await core.replication.exportStranded(
    fullId,
    { from, limit },
    (key) => locate(key) !== undefined,
  );
  if (records === undefined) throw notFound();
  const nameOf = await namesOf(core, fullId, {
    changes: records,
    isFirst: from === 0,
    isLast: next === undefined,
  });
  const pace = paceOf(core.env);
  const shown: Json[] = [];
  for (const { index, time, key, action, value } of records) {
    shown.push({
      index: index ?? null,
      time: time === undefined ? null : rfc3339(time),
      key,
      action,
      ...nameOf({ index, key }),
      version: null,
      ...locate(key),
      value: value === undefined ? null : await runPaced(readDocument(value), pace),
    });
    await pace();
  }
  return { data: { id: fullId, records: shown, next_index: next ?? null } };
}

export const strandedRecordsRoutes = systemRoutes(
  [
    sysReplicationDrStrandedRecords,
    sysReplicationDrSecondaryStrandedRecords,
    sysReplicationPerformanceStrandedRecords,
  ],
  { read: ({ core, fields }) => exportSet(core, fields.id, fields.from, fields.limit) },
);
