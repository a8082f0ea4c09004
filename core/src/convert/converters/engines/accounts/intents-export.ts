/**
 * Writes an intent for the Vault or OpenBao server that receives an export (the target). An intent is a write-ahead entry
 * (`wal/`) for an external operation that the target has to finish or roll back.
 */
import { uuid } from '../../../../base/ids.ts';
import type { Json } from '../../../../model/logical/request.ts';
import type { ExportItem } from '../../../contract/exporter.ts';
import { INTENTS } from './intents.ts';

/** How far an intent is backdated. The target ignores a younger one, whose request it assumes to be still running. */
const AGE_MS = 600_000;

export function putIntent(item: ExportItem, type: string, data: Json): void {
  const created_at = Math.floor((item.now - AGE_MS) / 1000);
  item.put(INTENTS + uuid(item.env.entropy), { type, data, created_at });
}
