/** Fields that a response of Vault's API gained after 0.3.0. A server that is pinned to the API level of that release omits them. */
import { isFirstLevel } from '@holdfast/api/api-level';
import type { Context } from './context.ts';
import type { Json } from './request.ts';

export type ApiLevelContext = Pick<Context, 'apiLevel'>;

/**
 * Returns `fields`, or none on a pinned server. `isInUse` means that the item has a setting that 0.3.0 lacked. All of `fields`
 * are then shown, or a client that writes the item back would drop the setting.
 */
export function laterFields({ apiLevel }: ApiLevelContext, fields: Json, isInUse = false): Json {
  return isInUse || apiLevel === undefined || !isFirstLevel(apiLevel) ? fields : {};
}
