/**
 * Exports a KV mount to Vault or OpenBao (the target); the inverse of `kv.ts`. All three servers store the client's JSON, so its
 * bytes are copied, which preserves the digits of its numbers. `asMigrated` holds what an earlier migration from Vault recorded
 * beyond Holdfast's own fields: times with nanoseconds, and authors.
 */
import type { Encodable } from '@holdfast/api/protobuf-writer';
import { V1_PREFIX } from '../../../backends/engines/kv-v1/secret.ts';
import { upgradedHistory, type Version } from '../../../backends/engines/kv-v2/history.ts';
import type { HistoryWithLastChange } from '../../../backends/engines/kv-v2/last-change.ts';
import { METADATA as HISTORIES, versionKey } from '../../../backends/engines/kv-v2/secrets.ts';
import { SETTINGS_FIELDS, type Settings } from '../../../backends/engines/kv-v2/settings.ts';
import { asMigrated, type Migrated } from '../../../base/as-migrated.ts';
import type { Bytes } from '../../../base/bytes.ts';
import { paceOf } from '../../../base/pace.ts';
import type { Json } from '../../../model/logical/request.ts';
import { backendOf } from '../../../model/mounts/table.ts';
import type { Exporter, ExportItem, ExportSection } from '../../contract/exporter.ts';
import { decisionsOf, fieldsOf, refused } from '../../contract/fields.ts';
import { encodeMessage, pairMessages, TIME, timeMessage } from '../../source/protobuf.ts';
import { Unconvertible } from '../../source/storage.ts';
import { AUTHOR, CONFIG, cleaned, DOCUMENT, METADATA, UPGRADE, version1Path } from './kv.ts';
import { SecretNames } from './kv-names-export.ts';
import { precisionOf } from './kv-numbers-export.ts';

/** The mount's `delete_version_after` is minus one second when it is turned off, and an `int` cannot be negative. */
const SIGNED_TIME = { seconds: [1, 'long'] } as const;
const SIGNED_CONFIG = {
  ...CONFIG,
  deleteVersionAfter: [CONFIG.deleteVersionAfter[0], () => SIGNED_TIME],
} as const;
const DATED_DOCUMENT = { ...DOCUMENT, createdTime: [DOCUMENT.createdTime[0], () => TIME] } as const;

/** bbolt's limit. A longer key would fail the whole restore. */
const STORAGE_KEY_BYTES_MAX = 32_768;
/** A version that is deleted by age within this time may read differently on the two servers. */
const VERIFICATION_MS_MAX = 24 * 3_600_000;

const VERSION_1: readonly ExportSection[] = [
  { keys: V1_PREFIX, path: version1Path, export: exportDocument, ifLeftOut: 'nothing', isIndependent: true },
];

const VERSION_2: readonly ExportSection[] = [
  { keys: 'config', path: 'config', export: exportConfig, ifLeftOut: 'mount' },
  {
    keys: HISTORIES,
    path: 'metadata/',
    export: (item) => exportSecret(item, item.json()),
    ifLeftOut: 'nothing',
    isIndependent: true,
  },
  { keys: 'versions/', skipped: 'read with their metadata' },
  { keys: V1_PREFIX, export: exportUpgraded, ifLeftOut: 'nothing', isIndependent: true },
];

export const kvExporter: Exporter = {
  async start(item) {
    if (backendOf(item.mount.entry) !== 'kv-v2') return;
    await (await namesOf(item)).store(item);
    const upgrade = { startedTime: timeMessage(item.now), isDone: true };
    item.put(`${item.mount.backendAwareUuid}/upgrading`, encodeMessage(UPGRADE, upgrade));
  },
  sections: ({ entry }) => (backendOf(entry) === 'kv-v2' ? VERSION_2 : VERSION_1),
};

function namesOf(item: ExportItem): Promise<SecretNames> {
  return item.once('names', () => new SecretNames(item));
}

async function exportDocument(item: ExportItem): Promise<void> {
  checkPath(item.name);
  if (item.target.product === 'vault' && item.name.includes('..'))
    throw new Unconvertible(
      'KV version 1 of Vault cannot serve a path with two dots in a row; copy it to another path',
    );
  item.put(item.name, item.value);
  item.verify(item.name, { exact: true });
}

function checkPath(path: string): void {
  if (path !== cleaned(path))
    throw new Unconvertible('the target cannot serve a path with an empty segment; copy it to another path');
}

async function exportConfig(item: ExportItem): Promise<void> {
  const config = fieldsOf(item.json<Settings>(), {
    ...settingsDecisions(item),
    deleteVersionAfterMs: (ms) =>
      ms === 0 ? {} : { deleteVersionAfter: { seconds: BigInt(ms < 0 ? -1 : Math.ceil(ms / 1000)) } },
  });
  item.put(`${item.mount.backendAwareUuid}/config`, encodeMessage(SIGNED_CONFIG, config));
  item.verify('config');
}

function settingsDecisions({ target }: ExportItem) {
  const metadataCasRequired = refused(
    'only OpenBao enforces metadata_cas_required; set it to false before the export',
  );
  return { ...decisionsOf(SETTINGS_FIELDS), ...(target.product !== 'openbao' && { metadataCasRequired }) };
}

/** Exports a secret that has not been written since its mount was upgraded to versions. */
async function exportUpgraded(item: ExportItem): Promise<void> {
  const since = item.mount.entry.versionedSince;
  if (since === undefined || (await item.view.get(HISTORIES + item.name)) !== undefined) return;
  await item.part(`metadata/${item.name}`, () => exportSecret(item, upgradedHistory(since)));
}

async function exportSecret(item: ExportItem, history: HistoryWithLastChange): Promise<void> {
  const path = item.name;
  checkPath(path);
  const names = await namesOf(item);
  const key = names.metadataKey(path);
  if (item.mount.prefix.length + key.length > STORAGE_KEY_BYTES_MAX)
    throw new Unconvertible(
      "its path has too many segments for the target's storage; copy it to another path",
    );
  const pace = paceOf(item.env);
  const versions = [];
  let isReadable = true;
  for (const [number, stored] of Object.entries(history.versions)) {
    const data = stored.destroyed ? undefined : await documentOf(item, Number(number));
    if (data !== undefined) {
      const document = { data, createdTime: timeMessage(stored.createdTime) };
      item.put(names.versionKey(path, number), encodeMessage(DATED_DOCUMENT, document));
      isReadable = checkNumbers(item, data);
    } else if (!stored.destroyed && !item.isDryRun)
      item.report(
        'loss',
        'the data of a version is missing, so that version arrives as destroyed',
        `metadata/${path}`,
      );
    versions.push({ number: Number(number), version: versionOf(item, stored, data === undefined) });
    await pace();
  }
  item.put(key, encodeMessage(METADATA, { path, versions, ...metadataOf(item, history) }));
  item.verify(`metadata/${path}`);
  const deletionTime = history.versions[history.currentVersion]?.deletionTime ?? 0;
  if (isReadable && (deletionTime <= item.now || deletionTime > item.now + VERIFICATION_MS_MAX))
    item.verify(`data/${path}`, { exact: true, except: ['metadata'] });
}

/** Checks a document's numbers, and returns whether the target can read it. */
function checkNumbers(item: ExportItem, document: Bytes): boolean {
  const precision = precisionOf(document);
  if (precision === 'rounded')
    item.report(
      'note',
      'a version has a number that the target rounds to a double in its responses; store it as a string if its digits matter',
      `data/${item.name}`,
    );
  if (precision === 'overflow')
    item.report(
      'loss',
      'the target cannot read a version with a number beyond the range of a double; store it as a string, and destroy that version',
      `data/${item.name}`,
    );
  return precision !== 'overflow';
}

async function documentOf({ view, mount, name }: ExportItem, number: number): Promise<Bytes | undefined> {
  const isUpgraded = number === 1 && mount.entry.versionedSince !== undefined;
  return (await view.get(versionKey(name, number))) ?? (isUpgraded ? view.get(V1_PREFIX + name) : undefined);
}

function metadataOf(item: ExportItem, history: HistoryWithLastChange): Json {
  return fieldsOf(history, {
    versions: { omitted: 'written with their documents' },
    currentVersion: 'currentVersion',
    oldestVersion: 'oldestVersion',
    createdTime: (ms) => ({ createdTime: timestampOf(history, 'createdTime', ms) }),
    updatedTime: (ms) => ({ updatedTime: timestampOf(history, 'updatedTime', ms) }),
    ...settingsDecisions(item),
    // Holdfast ignores a negative one, whereas the target would delete each new version at once.
    deleteVersionAfterMs: (ms) => (ms > 0 ? { deleteVersionAfter: timeMessage(ms) } : {}),
    customMetadata: (pairs) => ({ customMetadata: pairMessages(pairs) }),
    asMigrated: () => ({ lastUpdatedBy: authorOf(item, history, 'updatedBy', history.updatedTime) }),
    metadataVersion:
      item.target.product === 'openbao' ? 'currentMetadataVersion' : { omitted: 'Vault does not count them' },
    lastChange: { omitted: 'events are derived from it' },
  });
}

function versionOf(item: ExportItem, version: Version, isDestroyed: boolean): Json {
  return fieldsOf(version, {
    createdTime: (ms) => ({ createdTime: timestampOf(version, 'createdTime', ms) }),
    deletionTime: (ms) => ({ deletionTime: timestampOf(version, 'deletionTime', ms) }),
    destroyed: () => ({ destroyed: isDestroyed }),
    asMigrated: () => ({
      createdBy: authorOf(item, version, 'createdBy', version.createdTime),
      deletedBy: authorOf(item, version, 'deletedBy', version.deletionTime ?? 0),
    }),
  });
}

/** Returns a timestamp with the nanoseconds that it had before a migration: clients compare whole responses. */
function timestampOf(
  of: Migrated,
  field: string,
  ms: number | undefined,
): Encodable<typeof TIME> | undefined {
  const shown = asMigrated(of, field, ms);
  if (ms === undefined || typeof shown !== 'string') return timeMessage(ms);
  const fraction = /\.(\d+)/.exec(shown)?.[1] ?? '';
  return { seconds: Math.floor(ms / 1000), nanos: Number(fraction.padEnd(9, '0')) };
}

/** Only Vault records authors. */
function authorOf({ target }: ExportItem, of: Migrated, field: string, time: number): Bytes | undefined {
  const author = target.product === 'vault' ? asMigrated(of, field, time) : undefined;
  return author && typeof author === 'object' ? encodeMessage(AUTHOR, author) : undefined;
}
