/**
 * Warns of fields that a batch request ignores. Each field applies either in the items or at the top level. Vault ignores it in
 * the other position, and so does this server: honoring a `context` there would break the decryption of
 * existing ciphertext.
 */

import type { Endpoint } from '@holdfast/api';
import { isSetIn } from '@holdfast/api/unsupported-fields';
import { isObject } from '@holdfast/api/values';
import { badRequest } from '../../../base/refusal.ts';
import type { Json } from '../../../model/logical/request.ts';

/** Only this many items are examined: the items of a batch are alike, and a large batch must not delay other requests. */
const ITEMS_EXAMINED_MAX = 1000;

/** Names the fields that are ignored because of the batch in the field `name`. Throws Refusal 400 if an item would use another key version than it names. */
export function batchWarnings({ fields }: Endpoint, name: string, body: Json): readonly string[] {
  const [ofItems = [], batch] = [fields[name]?.batch, body[name]];
  const items = Array.isArray(batch) ? batch.slice(0, ITEMS_EXAMINED_MAX).filter(isObject) : [];
  // A `key_version` at the top level is the default of each item.
  const ignoredAtTopLevel = ofItems.filter(
    (field) =>
      field !== 'key_version' &&
      isSetIn({}, body[field]) &&
      items.some((item) => item[field] !== body[field]),
  );
  const ignoredInItems = Object.keys(fields).filter(
    (field) => !ofItems.includes(field) && items.some((item) => item[field] && item[field] !== body[field]),
  );
  // Only an item is refused: hvac sends it beside the batch too.
  if (Object.hasOwn(fields, 'key_version') && !ofItems.includes('key_version') && Array.isArray(batch))
    if (
      batch.some(
        (item) => isObject(item) && item['key_version'] && item['key_version'] !== body['key_version'],
      )
    )
      throw badRequest(`"key_version" counts only beside ${name}: move it there`);
  const warning = (ignored: readonly string[], where: string) => {
    return ignored.length === 0
      ? []
      : [`Endpoint ignored these parameters, which count only ${where} ${name}: [${ignored.join(' ')}]`];
  };
  return [...warning(ignoredAtTopLevel, 'in each item of'), ...warning(ignoredInItems, 'beside')];
}
