/**
 * Imports a secret with the history that it had on the server that is being migrated (the "source"). As for any secret, each
 * version then has a document unless it is destroyed.
 */
import { withMigrated, withTimeTexts } from '../../../base/as-migrated.ts';
import { type Bytes, utf8 } from '../../../base/bytes.ts';
import { paceOf } from '../../../base/pace.ts';
import { badRequest } from '../../../base/refusal.ts';
import type { Context } from '../../../model/logical/context.ts';
import type { History, Version } from './history.ts';
import { dropVersions, type MountStorage, storeHistory, storeVersion } from './secrets.ts';

/** The author of a change. Null if the source shows that it has none, and undefined if the source records no authors. */
type Author = Readonly<Record<string, string>> | null | undefined;
type Shown<Times extends string, Authors extends string> = Readonly<
  Record<Times, string | undefined> & Record<Authors, Author>
>;

/** The limit on the source's timestamps and authors (`asMigrated`) in one history, which must fit into one storage entry. */
const AS_MIGRATED_BYTES_MAX = 256 * 1024;

/**
 * Stores the imported `history` and its documents. `stored` is the history that this server already has. A version for which
 * `documentOf` returns nothing keeps its stored document, or else is marked as destroyed.
 */
export async function importSecret(
  storage: MountStorage & Pick<Context, 'env'>,
  path: string,
  history: History,
  stored: History | undefined,
  documentOf: (number: string) => Promise<Bytes | undefined>,
): Promise<void> {
  if (/(?:^|\/)\.{0,2}(?:\/|$)|\p{Cc}/u.test(path)) throw badRequest('this path cannot be requested');
  checkNumbers(history);
  const pace = paceOf(storage.env);
  const before = stored?.versions ?? {};
  const versions: Record<string, Version> = {};
  for (const [number, version] of Object.entries(history.versions)) {
    const document = version.destroyed ? undefined : await documentOf(number);
    if (document !== undefined) storeVersion(storage, path, Number(number), document);
    const isStored =
      before[number]?.destroyed === false && before[number].createdTime === version.createdTime;
    versions[number] = document !== undefined || isStored ? version : { ...version, destroyed: true };
    await pace();
  }
  const ended = Object.keys(before).filter(
    (number) => !before[number]?.destroyed && versions[number]?.destroyed !== false,
  );
  dropVersions(storage, path, ended.map(Number));
  storeHistory(storage, path, { ...history, versions: withinSizeLimit(versions) });
}

/** `version` with its times and authors as the source showed them. */
export function migratedVersion(
  version: Version,
  { createdBy, deletedBy, ...times }: Shown<'createdTime' | 'deletionTime', 'createdBy' | 'deletedBy'>,
): Version {
  const created = withMigrated(withTimeTexts(version, times), 'createdBy', version.createdTime, createdBy);
  return withMigrated(created, 'deletedBy', version.deletionTime ?? 0, deletedBy);
}

/** Like `migratedVersion`, for the secret's metadata. */
export function migratedHistory(
  history: History,
  { updatedBy, ...times }: Shown<'createdTime' | 'updatedTime', 'updatedBy'>,
): History {
  return withTimeTexts(withMigrated(history, 'updatedBy', history.updatedTime, updatedBy), times);
}

/** Keeps the source's details only as far as they fit the size limit, newest versions first. */
function withinSizeLimit(versions: History['versions']): History['versions'] {
  const kept: Record<string, Version> = {};
  let bytes = 0;
  for (const [number, version] of Object.entries(versions).reverse()) {
    const { asMigrated, ...plain } = version;
    if (asMigrated && bytes <= AS_MIGRATED_BYTES_MAX) bytes += utf8(JSON.stringify({ asMigrated })).length;
    kept[number] = bytes <= AS_MIGRATED_BYTES_MAX ? version : plain;
  }
  return kept;
}

function checkNumbers({ versions, currentVersion, oldestVersion }: History): void {
  if (
    oldestVersion < 0 ||
    oldestVersion > currentVersion ||
    Object.keys(versions).some((number) => !/^[1-9]\d*$/.test(number) || Number(number) > currentVersion)
  ) {
    throw badRequest('version numbers must be between 1 and current_version');
  }
}
