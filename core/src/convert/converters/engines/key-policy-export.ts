/** Writes a key as Go's key library stores it, for transit and for the names of KV version 2. */
import { type Stored, toVault } from '../../../backends/engines/transit/vault-policy.ts';
import { jsonText } from '../../../base/json-text.ts';
import { inTurns, paceOf } from '../../../base/pace.ts';
import type { Json } from '../../../model/logical/request.ts';
import type { ExportItem } from '../../contract/exporter.ts';

/** The two entries are the two halves of a backup. `fields` replace those of its policy, and `root` precedes both keys. */
export async function putKeyPolicy(item: ExportItem, stored: Stored, fields: Json, root = ''): Promise<void> {
  const pace = paceOf(item.env);
  const { policy, archived_keys } = await inTurns(toVault(item.env, stored), pace);
  const { name } = stored.key;
  item.put(`${root}policy/${name}`, await inTurns(jsonText({ ...policy, ...fields }), pace));
  item.put(`${root}archive/${name}`, await inTurns(jsonText(archived_keys), pace));
}
