/** <mount>/keys/{name}/soft-delete and soft-delete-restore, as OpenBao has them. */
import { transitKeySoftDelete, transitKeySoftDeleteRestore } from '@holdfast/api/endpoints/transit-keys';
import { type Context, route } from '../../../model/logical/context.ts';
import { NO_CONTENT, type Response } from '../../../model/logical/request.ts';
import { getKey, putKey } from './key.ts';
import { shownKey } from './shown.ts';

type Call = Context<typeof transitKeySoftDelete> | Context<typeof transitKeySoftDeleteRestore>;

async function mark(call: Call, isDeleted: boolean): Promise<Response> {
  const { view, fields } = call;
  const key = await getKey(view, fields.name);
  if (key === undefined) return NO_CONTENT;
  const { softDeleted: _before, ...rest } = key;
  const next = isDeleted ? { ...rest, softDeleted: true as const } : rest;
  putKey(view, next);
  return shownKey(call, next);
}

export const keySoftDeleteRoute = route(transitKeySoftDelete, { delete: (call) => mark(call, true) });

export const keySoftDeleteRestoreRoute = route(transitKeySoftDeleteRestore, {
  update: (call) => mark(call, false),
});
