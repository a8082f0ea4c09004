/** <mount>/detailed-metadata/<path>: LIST with the metadata of each secret. A denial of `metadata/` applies here too. */

import { kvV2DetailedMetadata } from '@holdfast/api/endpoints/kv-v2';
import { notFound, permissionDenied } from '../../../base/refusal.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import type { Json, Response } from '../../../model/logical/request.ts';
import { isScan } from '../../../model/logical/request.ts';
import { scanAccess } from '../../../model/logical/scan-access.ts';
import { listPrefix, pageOf } from '../document.ts';
import { scanSecrets } from '../scan.ts';
import { historyJson } from './metadata.ts';
import { areasOf, listSecrets, loadHistory } from './secrets.ts';

async function list(call: Context<typeof kvV2DetailedMetadata>): Promise<Response> {
  const { mount, request } = call;
  if (isScan(request)) {
    return scanSecrets(call, {
      areas: areasOf(mount),
      isDetailed: true,
      async inspect(view, path) {
        const history = await loadHistory({ view, mount }, path);
        return history && historyJson({ ...call, view }, history);
      },
    });
  }
  const folder = listPrefix(call.fields.path);
  const { showsItem } = scanAccess(call);
  const isShown = (name: string) => showsItem(`${mount.path}metadata/${folder}${name}`);
  if (!isShown('')) throw permissionDenied();
  const keys = await listSecrets(call, call.fields.path, pageOf(call.fields));
  if (keys.length === 0) throw notFound();
  const details: Record<string, Json> = Object.create(null);
  for (const key of keys) {
    const history = key.endsWith('/') || !isShown(key) ? undefined : await loadHistory(call, folder + key);
    details[key] = history === undefined ? {} : await historyJson(call, history);
  }
  return { data: { keys, key_info: details } };
}

export const kvV2DetailedMetadataRoute = route(kvV2DetailedMetadata, { list });
