/** The signed record of a drill. */
import { sysDrillRecord } from '@holdfast/api/endpoints/sys-drill';
import { readRecord } from '../../../../../backup/drill/records.ts';
import { systemRoute } from '../../../../kernel/core.ts';

export const drillRecordRoute = systemRoute(sysDrillRecord, {
  read: async ({ core, fields }) => ({ data: await core.store.read((tx) => readRecord(tx, fields.id)) }),
});
