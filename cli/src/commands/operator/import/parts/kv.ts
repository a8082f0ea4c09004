/** KV of both versions. */
import { hash } from 'node:crypto';
import { kvV2Config } from '@holdfast/api/endpoints/kv-v2';
import { parseBody } from '../../../../client/secret.ts';
import { compactJson } from '../../../../output/json.ts';
import { mapOf, type Tree, type TreeMap, textOf } from '../../../../output/tree.ts';
import { inParallel } from '../parallel.ts';
import type { RawStorage } from '../raw-storage.ts';
import { type Item, isExcluded, type Place, type Section } from '../section.ts';
import { ItemFailure } from '../server.ts';
import { listed, restricting, single } from '../settings.ts';

/** A request goes out once it has so much. */
const SENT_LETTERS = 256 * 1024;
const SENT_VERSIONS = 256;

export function* kvVersion1(place: Place): Iterable<Section> {
  yield {
    folder: '',
    names: () => pathsBelow(place, place.mount),
    async load(path) {
      const content = await listed(place, path);
      return content && { content, write: () => place.target.write(place.mount + path, content) };
    },
  };
}

export function* kvVersion2(place: Place): Iterable<Section> {
  yield restricting(single(place, kvV2Config));
  yield {
    folder: 'metadata/',
    names: () => pathsBelow(place, `${place.mount}metadata/`),
    load: (path) => secretOf(place, path),
  };
}

/** Fails as a whole with any of its folders: a part of the paths would make the others look deleted. */
async function pathsBelow(place: Place, root: string): Promise<readonly string[]> {
  const paths: string[] = [];
  const list = async (folder: string): Promise<readonly string[]> => {
    const names = await place.source.list(root + folder).catch((error: unknown) => {
      throw error instanceof ItemFailure
        ? new ItemFailure(
            `${error.message}; -exclude=${place.report.fullPath(root + folder)} skips that folder`,
          )
        : error;
    });
    for (const name of names) if (!name.endsWith('/')) paths.push(folder + name);
    place.report.progress(`${root}: ${paths.length} found`);
    return names
      .filter((name) => name.endsWith('/') && !isExcluded(place, root + folder + name))
      .map((name) => folder + name);
  };
  for (let folders = ['']; folders.length > 0; ) folders = (await inParallel(folders, list)).flat();
  return paths;
}

/** The metadata changes with every write, so a later run reads the data of changed secrets only. */
async function secretOf(place: Place, path: string): Promise<Item | undefined> {
  const metadata = await listed(place, `metadata/${path}`);
  if (metadata === undefined) return undefined;
  const kept = [...mapOf(metadata.get('versions'))].filter(
    ([, version]) => mapOf(version).get('destroyed') !== true,
  );
  const deletions = kept.map(([, version]) => Date.parse(textOf(mapOf(version).get('deletion_time'))));
  if (place.raw === undefined && deletions.some((time) => time <= Date.now())) {
    place.report.note(
      `${place.mount}metadata/${path}`,
      'the data of deleted versions is not readable, so they are imported as destroyed; undelete them there, or use -source-raw',
    );
  }
  const newestFirst = kept.map(([number]) => number).sort((a, b) => Number(b) - Number(a));
  return {
    content: [metadata, place.readsRaw && deletions.some(Number.isFinite)],
    write: () => send(place, path, metadata, newestFirst),
  };
}

async function send(
  place: Place,
  path: string,
  metadata: TreeMap,
  numbers: readonly string[],
): Promise<void> {
  const { mount, target } = place;
  const waiting = [...numbers];
  do {
    const documents = new Map<string, Tree>();
    for (let letters = 0; waiting.length > 0 && letters < SENT_LETTERS && documents.size < SENT_VERSIONS; ) {
      const number = waiting.shift() ?? '';
      const document = await documentOf(place, path, number, metadata);
      if (document !== undefined) documents.set(number, document);
      letters += compactJson(document ?? null).length;
    }
    await target.write('sys/import/secret', { mount, path, metadata, documents });
  } while (waiting.length > 0);
}

async function documentOf(
  { source, mount, raw }: Place,
  path: string,
  version: string,
  metadata: TreeMap,
): Promise<Tree | undefined> {
  const answer = await source.read(`${mount}data/${path}`, { version });
  if (answer !== undefined) return answer.get('data') ?? null;
  if (!mapOf(mapOf(metadata.get('versions')).get(version)).get('deletion_time'))
    throw new ItemFailure('the secret changed while it was read; run the import again');
  return raw && storedDocument(raw, path, version);
}

/** A version stands at the salted hash of its path and number. It is a protocol buffer whose first field is the JSON. */
async function storedDocument(raw: RawStorage, path: string, version: string): Promise<Tree> {
  const folder = (await raw.list('')).find((name) => /^[0-9a-f-]{36}\/$/.test(name)) ?? '';
  const salted = hash('sha256', `${await raw.bytes(`${folder}salt`)}${path}|${version}`);
  const entry = await raw.bytes(`${folder}versions/${salted.slice(0, 3)}/${salted.slice(3)}`);
  if (entry[0] !== 0x0a) throw new ItemFailure('a deleted version has an unknown format in sys/raw');
  const start = entry.findIndex((byte, at) => at > 0 && byte < 0x80) + 1;
  const length = entry.subarray(1, start).reduceRight((sum, byte) => sum * 0x80 + (byte & 0x7f), 0);
  return parseBody(entry.toString('utf8', start, start + length));
}
