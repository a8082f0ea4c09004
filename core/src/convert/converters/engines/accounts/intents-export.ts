/** The inverse of `intents.ts`: an operation that the target has to finish. */
import { uuid } from '../../../../base/ids.ts';
import type { Json } from '../../../../model/logical/request.ts';
import type { ExportItem } from '../../../contract/exporter.ts';
import { INTENTS } from './intents.ts';

/** The age given to an intent. The target leaves a younger one to the request that stored it. */
const AGE_MS = 600_000;

export function putIntent(item: ExportItem, type: string, data: Json): void {
  const created_at = Math.floor((item.now - AGE_MS) / 1000);
  item.put(INTENTS + uuid(item.env.entropy), { type, data, created_at });
}
