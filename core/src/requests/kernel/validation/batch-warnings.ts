/**
 * Warns of fields that a batch request ignores. Each field applies either in the items or at the top level. Vault ignores it in
 * the other position, and so does this server: honoring a `context` or `associated_data` there would break the decryption of
 * existing ciphertext.
 */
import type { Endpoint } from '@holdfast/api';
import { isObject } from '@holdfast/api/values';
import type { Json } from '../../../model/logical/request.ts';

/** Only this many items are examined: the items of a batch are alike, and a large batch must not delay other requests. */
const ITEMS_EXAMINED_MAX = 1000;

/** Names the fields that are ignored because of the batch in the field `name`. */
export function batchWarnings({ fields }: Endpoint, name: string, body: Json): readonly string[] {
  const [ofItems = [], batch] = [fields[name]?.batch, body[name]];
  const items = Array.isArray(batch) ? batch.slice(0, ITEMS_EXAMINED_MAX).filter(isObject) : [];
  const ignoredAtTopLevel = ofItems.filter(
    (field) => body[field] && items.some((item) => item[field] !== body[field]),
  );
  const ignoredInItems = Object.keys(fields).filter(
    (field) => !ofItems.includes(field) && items.some((item) => item[field] && item[field] !== body[field]),
  );
  const warning = (ignored: readonly string[], where: string) =>
    ignored.length === 0
      ? []
      : [`Endpoint ignored these parameters, which count only ${where} ${name}: [${ignored.join(' ')}]`];
  return [...warning(ignoredAtTopLevel, 'in each item of'), ...warning(ignoredInItems, 'beside')];
}
