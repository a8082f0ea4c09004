/** <mount>/subkeys/<path>: the structure of a version without its values. */

import { kvV2Subkeys } from '@holdfast/api/endpoints/kv-v2';
import { paceOf, runPaced } from '../../../base/pace.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import type { Response } from '../../../model/logical/request.ts';
import { readVersion } from './data.ts';
import { withoutValues } from './merge-patch.ts';
import { loadVersion } from './secrets.ts';

async function read(call: Context<typeof kvV2Subkeys>): Promise<Response> {
  const { fields, env } = call;
  return readVersion(call, 'subkeys', async (number) => {
    const document = await loadVersion(call, fields.path, number);
    return runPaced(withoutValues(document ?? {}, Math.max(0, fields.depth ?? 0)), paceOf(env));
  });
}

export const kvV2SubkeysRoute = route(kvV2Subkeys, { read });
