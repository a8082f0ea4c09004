/** <mount>/metadata/<path>: settings and history of a secret, and LIST. */

import { kvV2DetailedMetadata, kvV2Metadata } from '@holdfast/api/endpoints/kv-v2';
import { asMigrated, displayTime } from '../../../base/as-migrated.ts';
import { paceOf } from '../../../base/pace.ts';
import { badRequest, notFound, permissionDenied } from '../../../base/refusal.ts';
import { type Context, route } from '../../../model/logical/context.ts';
import { parseCustomMetadata } from '../../../model/logical/custom-metadata.ts';
import { givenFields, shownFields } from '../../../model/logical/field-table.ts';
import { laterFields } from '../../../model/logical/later-fields.ts';
import { listResponse, pageOf } from '../../../model/logical/page.ts';
import { isReset } from '../../../model/logical/patch.ts';
import { isScan, type Json, NO_CONTENT, type Response } from '../../../model/logical/request.ts';
import { scanAccess } from '../../../model/logical/scan-access.ts';
import { listPrefix, refuseFolder } from '../document.ts';
import { scanSecrets } from '../scan.ts';
import { checkMetadataVersion } from './check-and-set.ts';
import {
  customMetadataJson,
  type History,
  isDeleted,
  newHistory,
  SECRET_FIELDS,
  versionJson,
  withNextMetadataVersion,
} from './history.ts';
import { rootWarning } from './invalid-path.ts';
import {
  areasOf,
  dropSecret,
  listSecrets,
  loadHistory,
  loadHistoryToChange,
  storeHistory,
} from './secrets.ts';
import { loadSettings, SETTINGS_FIELDS } from './settings.ts';

type Call = Context<typeof kvV2Metadata>;

/** A secret's metadata as clients see it. */
export async function historyJson(call: Pick<Context, 'view' | 'apiLevel'>, history: History): Promise<Json> {
  const updatedBy = asMigrated(history, 'updatedBy', history.updatedTime);
  // Until its next write, a secret from Vault reads as it did there: without OpenBao's fields.
  const isFromVault =
    history.metadataVersion === undefined &&
    asMigrated(history, 'updatedTime', history.updatedTime) !== undefined;
  return {
    ...shownFields(SECRET_FIELDS, { ...history, metadataCasRequired: undefined }),
    created_time: displayTime(history, 'createdTime'),
    current_version: history.currentVersion,
    custom_metadata: customMetadataJson(history),
    ...(updatedBy !== undefined && { last_updated_by: updatedBy }),
    ...(!isFromVault && (await metadataCasJson(call, history))),
    oldest_version: history.oldestVersion,
    updated_time: displayTime(history, 'updatedTime'),
    versions: Object.fromEntries(
      Object.entries(history.versions).map(([number, version]) => [number, versionJson(version)]),
    ),
  };
}

/**
 * Returns OpenBao's metadata check-and-set fields. A server that is pinned to the API level of Vault 1.18 (`apiLevel`) omits
 * them, but shows them while check-and-set is required, because a client then needs the version.
 */
async function metadataCasJson(call: Pick<Context, 'view' | 'apiLevel'>, history: History): Promise<Json> {
  const { metadataVersion = 0, metadataCasRequired = false } = history;
  const isRequired = metadataCasRequired || (await loadSettings(call.view)).metadataCasRequired;
  return laterFields(
    call,
    { current_metadata_version: metadataVersion, metadata_cas_required: metadataCasRequired },
    isRequired,
  );
}

async function read(call: Call): Promise<Response> {
  if (call.fields.path === '') return rootWarning(call.request);
  const history = await loadHistory(call, call.fields.path);
  if (history === undefined) throw notFound();
  return { data: await historyJson(call, history) };
}

async function list(call: Call): Promise<Response> {
  const { fields } = call;
  if (isScan(call.request)) return scan(call);
  if (fields.exclude_deleted) return listResponse(await namesNotDeleted(call));
  return listResponse(await listSecrets(call, fields.path, pageOf(fields)));
}

function scan(call: Call): Promise<Response> {
  const { mount, fields, env } = call;
  return scanSecrets(call, {
    areas: areasOf(mount),
    inspect: fields.exclude_deleted
      ? async (view, path) =>
          isCurrentDeleted(await loadHistory({ view, mount }, path), env.clock.now()) ? undefined : {}
      : undefined,
  });
}

function isCurrentDeleted(history: History | undefined, now: number): boolean {
  const current = history?.versions[history.currentVersion];
  return current !== undefined && isDeleted(current, now);
}

/** As in Vault, folders stay, and so does a secret whose current version is destroyed without a deletion. */
async function namesNotDeleted(call: Call): Promise<readonly string[]> {
  const { fields, env } = call;
  const page = pageOf(fields);
  const pace = paceOf(env);
  const kept: string[] = [];
  for (let rest = page; ;) {
    const names = await listSecrets(call, fields.path, rest);
    for (const name of names) {
      const history = name.endsWith('/')
        ? undefined
        : await loadHistory(call, listPrefix(fields.path) + name);
      if (!isCurrentDeleted(history, env.clock.now())) kept.push(name);
      if (kept.length === page.limit) return kept;
      await pace();
    }
    const after = names.at(-1);
    if (after === undefined || names.length !== page.limit) return kept;
    rest = { ...page, after };
  }
}

async function respond(call: Call): Promise<Response> {
  const mandated = shownFields(SETTINGS_FIELDS, await loadSettings(call.view));
  const warnings = Object.entries(call.fields)
    .filter(([name, value]) => value === false && mandated[name] === true)
    .map(
      ([name]) => `"${name}" set to false, but is mandated by backend config. This value will be ignored.`,
    );
  return warnings.length === 0 ? NO_CONTENT : { status: 200, warnings };
}

async function update(call: Call): Promise<Response> {
  const { fields, env, request } = call;
  if (fields.path === '' && !request.path.endsWith('/')) return rootWarning(request);
  if (fields.path === '') throw badRequest('missing path');
  refuseFolder(fields.path);
  const changes: Partial<History> = {
    ...givenFields(SECRET_FIELDS, call),
    ...(fields.custom_metadata !== undefined && {
      customMetadata: parseCustomMetadata(fields.custom_metadata, false),
    }),
  };
  if (Object.keys(changes).length === 0) return NO_CONTENT;
  const now = env.clock.now();
  const history = await loadHistoryToChange(call, fields.path);
  checkMetadataVersion(fields.metadata_cas, await loadSettings(call.view), history);
  storeHistory(
    call,
    fields.path,
    withNextMetadataVersion({ ...(history ?? newHistory(now)), ...changes, updatedTime: now }),
    { operation: 'metadata-write' },
  );
  return respond(call);
}

/** custom_metadata after a patch: null removes a pair, or all of them. Its size is checked as a whole. */
function patchedPairs({ fields, request }: Call, history: History): Partial<History> {
  const given = fields.custom_metadata;
  if (given === undefined) return isReset(request, 'custom_metadata') ? { customMetadata: null } : {};
  parseCustomMetadata(given, true);
  return { customMetadata: parseCustomMetadata({ ...history.customMetadata, ...given }, true) };
}

async function patch(call: Call): Promise<Response> {
  const { fields, env, request } = call;
  if (fields.path === '' && !request.path.endsWith('/')) return rootWarning(request);
  if (fields.path === '') throw badRequest('missing path');
  refuseFolder(fields.path);
  const settings = givenFields(SECRET_FIELDS, call);
  const touchesPairs = fields.custom_metadata !== undefined || isReset(request, 'custom_metadata');
  if (Object.keys(settings).length === 0 && !touchesPairs) return NO_CONTENT;
  const history = await loadHistoryToChange(call, fields.path);
  if (history === undefined) throw notFound();
  checkMetadataVersion(fields.metadata_cas, await loadSettings(call.view), history);
  const changes = { ...settings, ...patchedPairs(call, history), updatedTime: env.clock.now() };
  storeHistory(call, fields.path, withNextMetadataVersion({ ...history, ...changes }), {
    operation: 'metadata-patch',
  });
  return respond(call);
}

async function remove(call: Call): Promise<Response> {
  const { fields, request } = call;
  if (fields.path === '') return rootWarning(request);
  const history = await loadHistoryToChange(call, fields.path);
  if (history !== undefined) dropSecret(call, fields.path, history);
  return NO_CONTENT;
}

export const kvV2MetadataRoute = route(
  kvV2Metadata,
  { read, list, update, patch, delete: remove },
  async (call) => (await loadHistory(call, call.fields.path)) !== undefined,
);

async function listDetailed(call: Context<typeof kvV2DetailedMetadata>): Promise<Response> {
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

/** <mount>/detailed-metadata/<path>: LIST with the metadata of each secret. A denial of `metadata/` applies here too. */
export const kvV2DetailedMetadataRoute = route(kvV2DetailedMetadata, { list: listDetailed });
