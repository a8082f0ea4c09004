/** Imports KV engines of both versions from a Vault or OpenBao server (the source). A section is the items of one kind. */
import { hash } from 'node:crypto';
import { kvV2Config } from '@holdfast/api/endpoints/kv-v2';
import { parseBody } from '../../../../client/secret.ts';
import { compactJson } from '../../../../output/json.ts';
import { mapOf, type Tree, type TreeMap, textOf } from '../../../../output/tree.ts';
import { inParallel } from '../parallel.ts';
import type { RawStorage } from '../raw-storage.ts';
import { type ImportContext, type Item, isExcluded, type Section } from '../section.ts';
import { ItemFailure } from '../server.ts';
import { readListed, restricting, singleSection } from '../settings.ts';

/** A request is sent once it has this many characters. */
const REQUEST_LENGTH_MAX = 256 * 1024;
const REQUEST_VERSIONS_MAX = 256;

export function* kvVersion1(context: ImportContext): Iterable<Section> {
  yield {
    folder: '',
    names: () => pathsBelow(context, context.mount),
    async load(path) {
      const content = await readListed(context, path);
      return content && { content, write: () => context.target.write(context.mount + path, content) };
    },
  };
}

export function* kvVersion2(context: ImportContext): Iterable<Section> {
  yield restricting(singleSection(context, kvV2Config));
  yield {
    folder: 'metadata/',
    names: () => pathsBelow(context, `${context.mount}metadata/`),
    load: (path) => secretOf(context, path),
  };
}

/** Lists all paths below `root`. It fails if any folder does, because a partial list would make the other paths look deleted. */
async function pathsBelow(context: ImportContext, root: string): Promise<readonly string[]> {
  const paths: string[] = [];
  const list = async (folder: string): Promise<readonly string[]> => {
    const names = await context.source.list(root + folder).catch((error: unknown) => {
      throw error instanceof ItemFailure
        ? new ItemFailure(
            `${error.message}; -exclude=${context.report.fullPath(root + folder)} skips that folder`,
          )
        : error;
    });
    for (const name of names) if (!name.endsWith('/')) paths.push(folder + name);
    context.report.progress(`${root}: ${paths.length} found`);
    return names
      .filter((name) => name.endsWith('/') && !isExcluded(context, root + folder + name))
      .map((name) => folder + name);
  };
  for (let folders = ['']; folders.length > 0;) folders = (await inParallel(folders, list)).flat();
  return paths;
}

/**
 * Loads a KV v2 secret. Only its metadata is compared, which changes with every write, so a later run reads the data of changed
 * secrets only.
 */
async function secretOf(context: ImportContext, path: string): Promise<Item | undefined> {
  const metadata = await readListed(context, `metadata/${path}`);
  if (metadata === undefined) return undefined;
  const kept = [...mapOf(metadata.get('versions'))].filter(
    ([, version]) => mapOf(version).get('destroyed') !== true,
  );
  const deletions = kept.map(([, version]) => Date.parse(textOf(mapOf(version).get('deletion_time'))));
  if (context.raw === undefined && deletions.some((time) => time <= Date.now())) {
    context.report.note(
      `${context.mount}metadata/${path}`,
      'the data of deleted versions is not readable, so they are imported as destroyed; undelete them there, or use -source-raw',
    );
  }
  const newestFirst = kept.map(([number]) => number).sort((a, b) => Number(b) - Number(a));
  return {
    content: [metadata, context.readsRaw && deletions.some(Number.isFinite)],
    write: () => send(context, path, metadata, newestFirst),
  };
}

async function send(
  context: ImportContext,
  path: string,
  metadata: TreeMap,
  numbers: readonly string[],
): Promise<void> {
  const { mount, target } = context;
  const waiting = [...numbers];
  do {
    const documents = new Map<string, Tree>();
    for (
      let characters = 0;
      waiting.length > 0 && characters < REQUEST_LENGTH_MAX && documents.size < REQUEST_VERSIONS_MAX;
    ) {
      const number = waiting.shift() ?? '';
      const document = await documentOf(context, path, number, metadata);
      if (document !== undefined) documents.set(number, document);
      characters += compactJson(document ?? null).length;
    }
    await target.write('sys/import/secret', { mount, path, metadata, documents });
  } while (waiting.length > 0);
}

async function documentOf(
  { source, mount, raw }: ImportContext,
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

/**
 * Reads a deleted version from sys/raw. It is stored under the salted hash of its path and number, as a protocol buffer whose
 * first field is the JSON.
 */
async function storedDocument(raw: RawStorage, path: string, version: string): Promise<Tree> {
  const folder = (await raw.list('')).find((name) => /^[0-9a-f-]{36}\/$/.test(name)) ?? '';
  const salted = hash('sha256', `${await raw.bytes(`${folder}salt`)}${path}|${version}`);
  const entry = await raw.bytes(`${folder}versions/${salted.slice(0, 3)}/${salted.slice(3)}`);
  if (entry[0] !== 0x0a) throw new ItemFailure('a deleted version has an unknown format in sys/raw');
  const start = entry.findIndex((byte, at) => at > 0 && byte < 0x80) + 1;
  const length = entry.subarray(1, start).reduceRight((sum, byte) => sum * 0x80 + (byte & 0x7f), 0);
  return parseBody(entry.toString('utf8', start, start + length));
}
