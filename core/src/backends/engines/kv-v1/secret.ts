/** secret/<path>: one document per path. Keys lie below `v1/`, where version 2 finds them after an upgrade. */

import { kvV1Secret } from '@holdfast/api/endpoints/kv-v1';
import { badRequest, notFound } from '../../../base/refusal.ts';
import { parseDuration, seconds } from '../../../base/time.ts';
import { type Context, deleting, route } from '../../../model/logical/context.ts';
import { listResponse, pageOf } from '../../../model/logical/page.ts';
import { isScan, type Json, NO_CONTENT, type Response } from '../../../model/logical/request.ts';
import { encodeDocument, getDocument, listPrefix, refuseFolder } from '../document.ts';
import { scanSecrets } from '../scan.ts';

/** Storage prefix of version 1 documents within the mount's view. */
export const V1_PREFIX = 'v1/';

type Call = Context<typeof kvV1Secret>;

async function read(call: Call): Promise<Response> {
  const { view, fields, defaultLeaseTtlMs } = call;
  const document = await getDocument(call, view, V1_PREFIX + fields.path);
  if (document === undefined || document === null) throw notFound();
  const ttlMs = hintedTtlMs(document) ?? defaultLeaseTtlMs;
  return { data: document, leaseDurationSeconds: seconds(ttlMs) };
}

/** Returns the document's own refresh interval hint, if it has one. */
function hintedTtlMs(document: Json): number | undefined {
  const hint = 'ttl' in document ? document['ttl'] : document['lease'];
  return hint === undefined ? undefined : parseDuration(hint);
}

async function write({ env, view, fields, request }: Call): Promise<Response> {
  if (fields.path === '') throw badRequest('missing path');
  refuseFolder(fields.path);
  if (Object.keys(request.body).length === 0) throw badRequest('missing data fields');
  view.put(V1_PREFIX + fields.path, await encodeDocument(env, request.body));
  return NO_CONTENT;
}

async function list(call: Call): Promise<Response> {
  const { view, fields, request } = call;
  if (isScan(request)) return scanSecrets(call, { areas: [V1_PREFIX] });
  return listResponse(await view.list(V1_PREFIX + listPrefix(fields.path), pageOf(fields)));
}

export const kvV1SecretRoute = route(
  kvV1Secret,
  { read, update: write, delete: deleting(({ fields }) => V1_PREFIX + fields.path), list },
  async ({ view, fields }) => (await view.get(V1_PREFIX + fields.path)) !== undefined,
);
