/**
 * Converts a KV mount from Vault or OpenBao (the source). In version 1 the storage keys are the paths. Version 2 stores protobuf
 * messages below the mount's backend-aware UUID; the constants here are their schemas.
 */

import { type Decoded, decode } from '@holdfast/api/protobuf';
import { isObject } from '@holdfast/api/values';
import { encodeDocument, readDocument } from '../../../backends/engines/document.ts';
import { V1_PREFIX } from '../../../backends/engines/kv-v1/secret.ts';
import { type History, upgradedHistory, type Version } from '../../../backends/engines/kv-v2/history.ts';
import { importSecret, migratedHistory, migratedVersion } from '../../../backends/engines/kv-v2/import.ts';
import { SETTINGS_FIELDS, settingsOf } from '../../../backends/engines/kv-v2/settings.ts';
import { type Bytes, text, toHex, utf8 } from '../../../base/bytes.ts';
import { ENTRY_BYTES_MAX } from '../../../base/limits.ts';
import { paceOf, runPaced } from '../../../base/pace.ts';
import { backendOf } from '../../../model/mounts/table.ts';
import type { Converter, Item, Section } from '../../contract/converter.ts';
import { entryOf, requestOf } from '../../contract/fields.ts';
import { messageOf, msOf, PAIR, pairsOf, TIME, timeOf, timeTextOf } from '../../source/protobuf.ts';
import { Unconvertible } from '../../source/storage.ts';
import { jsonOf, Stored } from '../../source/stored.ts';

/** The fields from 400 on are OpenBao's. */
export const CONFIG = {
  maxVersions: [1, 'int'],
  casRequired: [2, 'bool'],
  deleteVersionAfter: [3, () => TIME],
  metadataCasRequired: [400, 'bool'],
} as const;

export const VERSION = {
  createdTime: [1, () => TIME],
  deletionTime: [2, () => TIME],
  destroyed: [3, 'bool'],
  createdBy: [4, 'bytes'],
  deletedBy: [5, 'bytes'],
} as const;

export const AUTHOR = {
  actor: [1, 'string'],
  operation: [2, 'string'],
  entity_id: [3, 'string'],
  client_id: [4, 'string'],
} as const;

const NUMBERED_VERSION = { number: [1, 'int'], version: [2, () => VERSION] } as const;

const PATH_ONLY = { path: [1, 'string'] } as const;

export const METADATA = {
  ...PATH_ONLY,
  versions: [2, () => NUMBERED_VERSION, 'repeated'],
  currentVersion: [3, 'int'],
  oldestVersion: [4, 'int'],
  createdTime: [5, () => TIME],
  updatedTime: [6, () => TIME],
  maxVersions: [7, 'int'],
  casRequired: [8, 'bool'],
  deleteVersionAfter: [9, () => TIME],
  customMetadata: [10, () => PAIR, 'repeated'],
  lastUpdatedBy: [11, 'bytes'],
  metadataCasRequired: [400, 'bool'],
  currentMetadataVersion: [401, 'int'],
} as const;

/** The times that count are those in the metadata. */
export const DOCUMENT = {
  data: [1, 'bytes'],
  createdTime: [2, 'ignored'],
  deletionTime: [3, 'ignored'],
} as const;

export const UPGRADE = { startedTime: [1, () => TIME], isDone: [2, 'bool'] } as const;

const NO_DATA = 'the source has no data for a version of this secret, so that version arrives as destroyed';

const VERSION_1: readonly Section[] = [
  {
    entries: '',
    path: version1Path,
    convert: async (item) => item.view.put(V1_PREFIX + item.name, await documentOf(item, item.value)),
  },
];

export const kvConverter: Converter = {
  sections: ({ entry, backendAwareUuid }) =>
    backendOf(entry) === 'kv-v2' ? version2(`${backendAwareUuid}/`) : VERSION_1,
  // A mount with `leased_passthrough` gives leases that revoke nothing.
  lease: async () => undefined,
};

/** Returns the API path of a version 1 secret. With a leading slash it would be relative to the namespace. */
export function version1Path(name: string): string {
  return name.replace(/^\//, '%2F');
}

function version2(root: string): readonly Section[] {
  return [
    {
      entries: `${root}config`,
      path: () => 'config',
      convert: convertConfig,
      ifExcluded:
        'the mount loses cas_required, delete_version_after and max_versions; set them before clients write, or a write may delete all but 10 versions',
    },
    {
      entries: `${root}metadata/`,
      convert: (item) => convertSecret(item, root),
      readRest: (item) => readVersions(item, root),
    },
    { entries: `${root}versions/`, skipped: 'read with their metadata' },
    { entries: `${root}salt`, skipped: 'it names the versions' },
    { entries: `${root}upgrading`, skipped: 'read with the secrets that are not upgraded' },
    { entries: `${root}policy/metadata`, skipped: 'it encrypts the paths, which the metadata holds too' },
    { entries: `${root}archive/metadata`, skipped: 'a copy of that key' },
    { entries: root, convert: () => Promise.reject(new Unconvertible('Holdfast does not know this entry')) },
    { entries: '', convert: (item) => secretPart(item, item.name, () => finishUpgrade(item, root)) },
  ];
}

async function convertConfig(item: Item): Promise<void> {
  const config = messageOf(CONFIG, item.value);
  await item.write('config', {
    ...requestOf(SETTINGS_FIELDS, new Stored(config)),
    ...(item.product === 'vault' && !config.metadataCasRequired && { metadata_cas_required: undefined }),
    delete_version_after: Math.ceil(msOf(config.deleteVersionAfter) / 1000),
  });
}

/** Converts one secret, unless its `data/` or `metadata/` path is excluded. Reports use the metadata path, as the API import does. */
async function secretPart(item: Item, path: string, work: () => Promise<void>): Promise<void> {
  if (!item.isExcluded(`data/${path}`)) await item.part(`metadata/${path}`, work);
}

function convertSecret(item: Item, root: string): Promise<void> {
  const path = cleaned(decode(PATH_ONLY, item.value).path);
  return secretPart(item, path, async () => {
    const metadata = messageOf(METADATA, item.value);
    await importSecret(item, path, historyOf(metadata, item.product), undefined, async (number) => {
      const stored =
        (await versionAt(item, root, path, number)) ??
        (path === metadata.path ? undefined : await versionAt(item, root, metadata.path, number));
      if (stored === undefined) item.note(`metadata/${path}`, NO_DATA);
      return stored && documentOf(item, messageOf(DOCUMENT, stored).data);
    });
  });
}

async function readVersions(item: Item, root: string): Promise<void> {
  const { path, versions } = decode(METADATA, item.value);
  for (const { number } of versions)
    for (const spelling of [path, cleaned(path)]) await versionAt(item, root, spelling, String(number));
}

async function versionAt(
  { source, env }: Item,
  root: string,
  path: string,
  number: string,
): Promise<Bytes | undefined> {
  const salt = await source.get(`${root}salt`);
  if (salt === undefined) throw new Unconvertible('the mount has no salt, so its versions cannot be found');
  return source.get(root + saltedVersionKey(env, text(salt), path, number));
}

/** Returns the storage key of one version of a secret in Vault's KV version 2. */
export function saltedVersionKey(env: Item['env'], salt: string, path: string, number: string): string {
  const name = toHex(env.crypto.sha256(utf8(`${salt}${path}|${number}`)));
  return `versions/${name.slice(0, 3)}/${name.slice(3)}`;
}

/**
 * Converts a secret that the upgrade from version 1 has not reached. The mount serves nothing meanwhile, so it has no other
 * version.
 */
async function finishUpgrade(item: Item, root: string): Promise<void> {
  const stored = await item.source.get(`${root}upgrading`);
  const upgrade = stored && messageOf(UPGRADE, stored);
  if (upgrade?.isDone)
    return item.note(item.name, 'left out: the source no longer serves this entry of KV version 1');
  const history = upgradedHistory(timeOf(upgrade?.startedTime) ?? item.takenAt());
  await importSecret(item, item.name, history, undefined, () => documentOf(item, item.value));
}

/** Removes empty segments. Vault stores the metadata under that path, and keeps the spelling of the first write inside it. */
export function cleaned(path: string): string {
  return path.replace(/\/{2,}/g, '/').replace(/^\/|\/$/g, '');
}

function historyOf(metadata: Decoded<typeof METADATA>, product: Item['product']): History {
  // A Vault that records authors shows null where it has none.
  const hasAuthors =
    metadata.lastUpdatedBy.length > 0 ||
    metadata.versions.some(({ version }) => version?.createdBy.length || version?.deletedBy.length);
  const author = (stored: Bytes | undefined) => (hasAuthors ? authorOf(stored) : undefined);
  const versions: Record<string, Version> = {};
  for (const { number, version } of metadata.versions) {
    const deletionTime = timeOf(version?.deletionTime);
    const kept = { createdTime: timeOf(version?.createdTime) ?? 0, destroyed: version?.destroyed ?? false };
    versions[number] = migratedVersion(deletionTime === undefined ? kept : { ...kept, deletionTime }, {
      createdTime: timeTextOf(version?.createdTime),
      deletionTime: timeTextOf(version?.deletionTime),
      createdBy: author(version?.createdBy),
      deletedBy: author(version?.deletedBy),
    });
  }
  const known = { deleteVersionAfterMs: msOf(metadata.deleteVersionAfter) };
  // The stored entry has `metadataVersion` before the last setting.
  const { deleteVersionAfterMs, ...settings } = settingsOf(
    entryOf(SETTINGS_FIELDS, new Stored(metadata), known),
  );
  const history: History = {
    versions,
    currentVersion: metadata.currentVersion,
    oldestVersion: metadata.oldestVersion,
    createdTime: timeOf(metadata.createdTime) ?? 0,
    updatedTime: timeOf(metadata.updatedTime) ?? 0,
    ...settings,
    metadataVersion: metadata.currentMetadataVersion || (product === 'vault' ? undefined : 0),
    deleteVersionAfterMs,
    customMetadata: metadata.customMetadata.length === 0 ? null : pairsOf(metadata.customMetadata),
  };
  return migratedHistory(history, {
    createdTime: timeTextOf(metadata.createdTime),
    updatedTime: timeTextOf(metadata.updatedTime),
    updatedBy: author(metadata.lastUpdatedBy),
  });
}

/** An author restricts nothing, so unknown fields are ignored. Vault does not show the empty ones. */
function authorOf(stored: Bytes | undefined): Record<string, string> | null {
  if (!stored?.length) return null;
  return Object.fromEntries(Object.entries(decode(AUTHOR, stored)).filter(([, value]) => value !== ''));
}

/** Returns a secret's JSON. Both servers store the client's bytes, so they are copied, which preserves the digits of numbers. */
async function documentOf({ env }: Item, json: Bytes): Promise<Bytes> {
  const document = jsonOf(json);
  if (document !== null && !isObject(document)) throw new Unconvertible('its data is not a JSON object');
  if (json.length <= (env.entryBytesMax ?? ENTRY_BYTES_MAX)) return json;
  // It may fit without Go's escapes.
  return encodeDocument(env, await runPaced(readDocument(json), paceOf(env)));
}
