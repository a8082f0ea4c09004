/**
 * Lists a bucket together with the versions that it has kept. A backup file never changes, so its oldest version is the one that
 * the cluster wrote. Object Lock protects that version, but prevents neither a newer one nor a delete marker.
 */
import type { ListObjectVersionsOutput } from '@aws-sdk/client-s3';
import type { Destination, StoredFile } from '@holdfast/core/backup/deps';
import { Fault } from '@holdfast/core/base/refusal';

type Markers = { readonly KeyMarker?: string | undefined; readonly VersionIdMarker?: string | undefined };
type Found = { readonly versions: { id: string; bytes: number; tag: string }[]; isHidden: boolean };

/** Of the versions between the oldest and the newest, at most this many are tried. */
const TRIED_MAX = 4;

/** Lists one page of the files after the key `after`, each with its whole key as its name. */
export async function listVersions(
  after: string | undefined,
  request: (markers: Markers) => Promise<ListObjectVersionsOutput>,
): ReturnType<Destination['list']> {
  const found = new Map<string, Found>();
  const of = (key = '') => found.getOrInsertComputed(key, () => ({ versions: [], isHidden: false }));
  for (let markers: Markers = { KeyMarker: after }; ;) {
    const page = await request(markers);
    // S3 lists the versions of a key from the newest to the oldest.
    for (const { Key, VersionId: id = 'null', Size: bytes = 0, ETag: tag = id } of page.Versions ?? [])
      of(Key).versions.unshift({ id, bytes, tag });
    for (const { Key, IsLatest } of page.DeleteMarkers ?? []) of(Key).isHidden ||= IsLatest === true;
    const isTruncated = page.IsTruncated === true;
    const keys = [...found.keys()].sort();
    // The last key may have more versions on the next page.
    const files = keys.slice(0, isTruncated ? -1 : undefined).flatMap((key) => fileOf(key, of(key)));
    if (!isTruncated || files.length > 0) return { files, isTruncated };
    if (!page.NextKeyMarker)
      throw new Fault('the endpoint returned a listing without saying where it continues');
    markers = { KeyMarker: page.NextKeyMarker, VersionIdMarker: page.NextVersionIdMarker };
  }
}

function fileOf(name: string, { versions: all, isHidden }: Found): StoredFile | [] {
  const [oldest, newest] = [all.find(({ bytes }) => bytes > 0) ?? all[0], all.at(-1)];
  if (oldest === undefined || newest === undefined) return [];
  // A repeated upload stores the same bytes again.
  if (!isHidden && all.every(({ tag }) => tag === newest.tag)) return { name, bytes: newest.bytes };
  const tried = new Set([...all.slice(all.indexOf(oldest)).slice(0, TRIED_MAX), newest]);
  const versions = [...tried].map(({ id, bytes }) => ({ id, bytes }));
  return { name, bytes: oldest.bytes, versions, ...(isHidden && { isHidden }) };
}
