/**
 * With a batch, each field counts either in the items or beside them. Vault ignores it in the other place, and so does this
 * server: a `context` or `associated_data` that began to count would no longer decrypt what was encrypted before.
 */
import type { Endpoint } from '@holdfast/api';
import { isObject } from '@holdfast/api/values';
import type { Json } from '../../../model/logical/request.ts';

/** The items of a batch are written alike, and a large one must not hold up other requests. */
const ITEMS_EXAMINED_MAX = 1000;

/** Names the fields that are ignored because of the batch in the field `name`. */
export function batchWarnings({ fields }: Endpoint, name: string, body: Json): readonly string[] {
  const [ofItems = [], batch] = [fields[name]?.batch, body[name]];
  const items = Array.isArray(batch) ? batch.slice(0, ITEMS_EXAMINED_MAX).filter(isObject) : [];
  const beside = ofItems.filter((field) => body[field] && items.some((item) => item[field] !== body[field]));
  const inside = Object.keys(fields).filter(
    (field) => !ofItems.includes(field) && items.some((item) => item[field] && item[field] !== body[field]),
  );
  const warning = (ignored: readonly string[], where: string) =>
    ignored.length === 0
      ? []
      : [`Endpoint ignored these parameters, which count only ${where} ${name}: [${ignored.join(' ')}]`];
  return [...warning(beside, 'in each item of'), ...warning(inside, 'beside')];
}
