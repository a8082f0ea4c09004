/** LIST auth/token/accessors. */
import { tokenAccessors } from '@holdfast/api/endpoints/auth-token';
import { type Context, route } from '../../../model/logical/context.ts';
import { pageOf } from '../../../model/logical/page.ts';
import type { Response } from '../../../model/logical/request.ts';
import { listAccessors } from '../../../model/tokens/lookup.ts';

async function list(call: Context<typeof tokenAccessors>): Promise<Response> {
  return { data: { keys: await listAccessors(call.tx, pageOf(call.fields)) } };
}

export const accessorsRoute = route(tokenAccessors, { list });
