/** Fields that a response of Vault's API has beyond those of Vault 1.18. A server that is pinned to that API level omits them. */
import { isFirstLevel } from '@holdfast/api/api-level';
import type { Context } from './context.ts';
import type { Json } from './request.ts';

export type ApiLevelContext = Pick<Context, 'apiLevel'>;

/**
 * Returns `fields`, or none on a pinned server. `isInUse` means that the item has a setting that Vault 1.18 lacks. All of `fields`
 * are then shown, or a client that writes the item back would drop the setting.
 */
export function laterFields({ apiLevel }: ApiLevelContext, fields: Json, isInUse = false): Json {
  return isInUse || apiLevel === undefined || !isFirstLevel(apiLevel) ? fields : {};
}
