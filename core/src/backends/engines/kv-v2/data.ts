/**
 * <mount>/data/<path>: reading, writing, patching and soft deletion of versions. <mount>/subkeys/<path> reads the structure of a
 * version without its values.
 */

import { kvV2Data, kvV2Subkeys } from '@holdfast/api/endpoints/kv-v2';
import { paceOf, runPaced } from '../../../base/pace.ts';
import { badRequest, notFound } from '../../../base/refusal.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { type Json, NO_CONTENT, type Response } from '../../../model/logical/request.ts';
import { encodeDocument, refuseFolder } from '../document.ts';
import { checkAndSet } from './check-and-set.ts';
import {
  type History,
  isDeleted,
  newHistory,
  versionMetadataJson,
  withDeleted,
  withNewVersion,
} from './history.ts';
import { rootWarning } from './invalid-path.ts';
import { mergePatch, withoutValues } from './merge-patch.ts';
import {
  dropVersions,
  loadHistory,
  loadHistoryToChange,
  loadVersion,
  storeHistory,
  storeVersion,
} from './secrets.ts';
import { loadSettings, type Settings } from './settings.ts';

type Call = Context<typeof kvV2Data>;

export const kvV2SubkeysRoute = route(kvV2Subkeys, { read: readSubkeys });

/** Responds with the metadata of the requested version, and under `field` with what `load` returns for its number. */
async function readVersion(
  call: Call | Context<typeof kvV2Subkeys>,
  field: 'data' | 'subkeys',
  load: (number: number) => Promise<unknown>,
): Promise<Response> {
  const { fields, env, request } = call;
  if (fields.path === '') return rootWarning(request);
  const history = await loadHistory(call, fields.path);
  const number =
    fields.version !== undefined && fields.version > 0 ? fields.version : history?.currentVersion;
  const version = number === undefined ? undefined : history?.versions[number];
  if (history === undefined || number === undefined || version === undefined) throw notFound();
  const metadata = versionMetadataJson(history, number, version);
  if (version.destroyed || isDeleted(version, env.clock.now())) {
    return { status: 404, data: { [field]: null, metadata } };
  }
  return { data: { [field]: await load(number), metadata } };
}

function read(call: Call): Promise<Response> {
  return readVersion(call, 'data', (number) => loadVersion(call, call.fields.path, number));
}

/** Stores `document` as the new current version and responds with its metadata. */
async function append(
  call: Call,
  history: History,
  settings: Settings,
  document: Json | null,
): Promise<Response> {
  const { path } = call.fields;
  const { history: next, pruned } = withNewVersion(history, settings, call.env.clock.now());
  storeVersion(call, path, next.currentVersion, await encodeDocument(call.env, document));
  dropVersions(call, path, pruned);
  storeHistory(
    call,
    path,
    next,
    call.request.operation === 'patch' ? { operation: 'data-patch' } : undefined,
  );
  const version = next.versions[next.currentVersion];
  return version === undefined
    ? NO_CONTENT
    : { data: versionMetadataJson(next, next.currentVersion, version) };
}

async function update(call: Call): Promise<Response> {
  const { view, fields, env, request } = call;
  if (fields.path === '' && !request.path.endsWith('/')) return rootWarning(request);
  if (fields.path === '') throw badRequest('missing path');
  refuseFolder(fields.path);
  // Vault keeps an explicit null as a version without data.
  const document = request.body['data'] === null ? null : fields.data;
  if (document === undefined) throw badRequest('no data provided');
  const settings = await loadSettings(view);
  const history = await loadHistoryToChange(call, fields.path);
  checkAndSet(fields.options, settings, history);
  return append(call, history ?? newHistory(env.clock.now()), settings, document);
}

async function patch(call: Call): Promise<Response> {
  const { view, fields, env, request } = call;
  if (fields.path === '' && !request.path.endsWith('/')) return rootWarning(request);
  refuseFolder(fields.path);
  if (fields.data === undefined) throw badRequest('no data provided');
  const history = await loadHistory(call, fields.path);
  if (history === undefined) throw notFound();
  const settings = await loadSettings(view);
  checkAndSet(fields.options, settings, history);
  const number = history.currentVersion;
  const version = history.versions[number];
  if (version === undefined) throw notFound();
  if (version.destroyed || isDeleted(version, env.clock.now())) {
    return { status: 404, data: versionMetadataJson(history, number, version) };
  }
  const document = await loadVersion(call, fields.path, number);
  await loadHistoryToChange(call, fields.path);
  return append(
    call,
    history,
    settings,
    await runPaced(mergePatch(document ?? {}, fields.data), paceOf(env)),
  );
}

async function remove(call: Call): Promise<Response> {
  const { fields, env, request } = call;
  if (fields.path === '') return rootWarning(request);
  const history = await loadHistoryToChange(call, fields.path);
  const current = history?.versions[history.currentVersion];
  if (history === undefined || current === undefined || current.destroyed) return NO_CONTENT;
  if (isDeleted(current, env.clock.now())) return NO_CONTENT;
  const next = withDeleted(history, [history.currentVersion], env.clock.now());
  storeHistory(call, fields.path, next, { operation: 'data-delete' });
  return NO_CONTENT;
}

export const kvV2DataRoute = route(
  kvV2Data,
  { read, update, patch, delete: remove },
  async (call) => (await loadHistory(call, call.fields.path)) !== undefined,
);

async function readSubkeys(call: Context<typeof kvV2Subkeys>): Promise<Response> {
  const { fields, env } = call;
  return readVersion(call, 'subkeys', async (number) => {
    const document = await loadVersion(call, fields.path, number);
    return runPaced(withoutValues(document ?? {}, Math.max(0, fields.depth ?? 0)), paceOf(env));
  });
}
