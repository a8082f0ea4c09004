/** The cubbyhole: private storage for each token. */

import { cubbyholeSecret } from '@holdfast/api/endpoints/cubbyhole';
import { badRequest, notFound, permissionDenied } from '../../../base/refusal.ts';
import type { Backend } from '../../../model/logical/backend.ts';
import { type Context, type Route, route } from '../../../model/logical/context.ts';
import { listResponse, pageOf } from '../../../model/logical/page.ts';
import { NO_CONTENT, type Response } from '../../../model/logical/request.ts';
import { ALL_PATHS, type Serving, served } from '../../../model/logical/serving.ts';
import { CORE_PLUGIN_VERSION } from '../../../model/mounts/catalog.ts';
import { cubbyholePrefix } from '../../../model/tokens/keys.ts';
import type { Tx } from '../../../storage/barrier/store.ts';
import { viewOf } from '../../../storage/barrier/view.ts';
import { encodeDocument, getDocument, listPrefix, refuseFolder } from '../document.ts';
import { cubbyholeKeys } from './storage-keys.ts';

const SERVING: Serving = {
  inSnapshots: ALL_PATHS,
  onWorkers: ALL_PATHS,
  isClusterLocal: true,
  usesNoThreads: true,
};

type Call = Context<typeof cubbyholeSecret>;

/** Returns the caller's private storage. Throws Refusal 400 for batch tokens, which are not stored. */
function callerStorage({ tx, caller }: Call): Tx {
  if (caller === undefined) throw permissionDenied();
  if (caller.token.type === 'batch' || caller.token.id === '') {
    throw badRequest("cubbyhole operations are only supported by 'service' type tokens");
  }
  return viewOf(tx, cubbyholePrefix(caller.token.id));
}

async function read(call: Call): Promise<Response> {
  const space = callerStorage(call);
  if (call.fields.path === '') throw badRequest('missing path');
  const document = await getDocument(call, space, call.fields.path);
  if (document === undefined) throw notFound();
  return { data: document };
}

async function write(call: Call): Promise<Response> {
  const space = callerStorage(call);
  if (Object.keys(call.request.body).length === 0) throw badRequest('missing data fields');
  if (call.fields.path === '') throw badRequest('missing path');
  refuseFolder(call.fields.path);
  space.put(call.fields.path, await encodeDocument(call.env, call.request.body));
  return NO_CONTENT;
}

async function remove(call: Call): Promise<Response> {
  callerStorage(call).delete(call.fields.path);
  return NO_CONTENT;
}

async function list(call: Call): Promise<Response> {
  return listResponse(await callerStorage(call).list(listPrefix(call.fields.path), pageOf(call.fields)));
}

/**
 * cubbyhole/<path>: documents of the calling token, below `local/cubbyhole/<storage id of the token>/`. The token store deletes
 * that prefix when the token ends.
 */
const cubbyholeSecretRoute = route(
  cubbyholeSecret,
  { read, update: write, delete: remove, list },
  async (call) => (await callerStorage(call).get(call.fields.path)) !== undefined,
);

export const cubbyholeRoutes: readonly Route[] = [cubbyholeSecretRoute];

export const cubbyholeBackend: Backend = {
  name: 'cubbyhole',
  kind: 'secret',
  version: CORE_PLUGIN_VERSION,
  keys: cubbyholeKeys,
  once: true,
  routes: served(SERVING, cubbyholeRoutes),
};
