/** Fields that a response of Vault's API gained after 0.3.0. A server that is pinned to the API level of that release omits them. */
import { isFirstLevel } from '@holdfast/api/api-level';
import type { Context } from './context.ts';
import type { Json } from './request.ts';

export type Leveled = Pick<Context, 'apiLevel'>;

/** `isInUse`: the item has a setting that 0.3.0 lacked. It then shows all of `fields`, or a client that writes it back would drop the setting. */
export function laterFields({ apiLevel }: Leveled, fields: Json, isInUse = false): Json {
  return isInUse || apiLevel === undefined || !isFirstLevel(apiLevel) ? fields : {};
}
