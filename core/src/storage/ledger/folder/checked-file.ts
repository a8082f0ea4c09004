/** A file that is replaced atomically: a JSON document, optional bytes after it, and a checksum of both. */
import { BinaryReader, BinaryWriter } from '../../../base/binary.ts';
import { type Bytes, text, utf8 } from '../../../base/bytes.ts';
import { type Pace, UNPACED } from '../../../base/pace.ts';
import { Fault } from '../../../base/refusal.ts';
import { DamagedData } from '../../engine/engine.ts';
import type { Volume } from '../../engine/volume.ts';

/** The version of these files and of a single node's store, in docs/formats/README.md. */
export const STORE_FORMAT = 3;
/** Checksum, and length of the document. */
const HEADER_BYTES = 8;
const STEP_BYTES: number = 2 * 1024 * 1024;

export class DamagedFile extends DamagedData {}

export async function writeChecked(
  volume: Volume,
  path: string,
  document: object,
  parts: readonly Bytes[] = [],
  pace: Pace = UNPACED,
): Promise<void> {
  await volume.replace(path, await encodeChecked(volume, document, parts, pace));
}

export async function encodeChecked(
  volume: Volume,
  document: object,
  parts: readonly Bytes[] = [],
  pace: Pace = UNPACED,
): Promise<readonly Bytes[]> {
  const json = utf8(JSON.stringify({ format: STORE_FORMAT, ...document }));
  let checksum = 0;
  for (const part of [json, ...parts]) {
    for (let at = 0; at < part.length; at += STEP_BYTES) {
      checksum = volume.checksum(part.subarray(at, at + STEP_BYTES), checksum);
      await pace();
    }
  }
  const header = new BinaryWriter(HEADER_BYTES).uint32(checksum).uint32(json.length).finish();
  return [header, json, ...parts];
}

/**
 * Reads such a file. Returns undefined if it is missing, and throws DamagedFile if it is damaged. `partsOf` returns the buffers
 * for the bytes after the document. The document has the shape that this program wrote, but its checksum is compared only at the
 * end.
 */
export async function readChecked<Document>(
  volume: Volume,
  path: string,
  partsOf: (document: Document) => readonly Bytes[] = () => [],
): Promise<Document | undefined> {
  const file = await volume.open(path);
  if (file === undefined) return undefined;
  const damaged = (cause?: unknown) => new DamagedFile(`the storage file ${path} is damaged`, cause);
  try {
    const header = new BinaryReader(await file.read(0, HEADER_BYTES));
    const [expected, length] = [header.uint32(), header.uint32()];
    const json = await file.read(HEADER_BYTES, Math.min(length, await file.size()));
    const document = JSON.parse(text(json));
    let checksum = volume.checksum(json);
    let offset = HEADER_BYTES + length;
    // An unknown format may be due to a flipped bit, so the checksum is compared first.
    const parts =
      document.format === STORE_FORMAT ? partsOf(document) : [new Uint8Array((await file.size()) - offset)];
    for (const part of parts) {
      for (let at = 0; at < part.length; at += STEP_BYTES) {
        const bytes = await file.read(offset + at, Math.min(STEP_BYTES, part.length - at));
        checksum = volume.checksum(bytes, checksum);
        part.set(bytes, at);
      }
      offset += part.length;
    }
    if (checksum !== expected) throw damaged();
    if (document.format > STORE_FORMAT)
      throw new Fault(
        `the storage file ${path} has format ${document.format}, which this version cannot read`,
      );
    return document;
  } catch (error) {
    throw error instanceof Fault ? error : damaged(error);
  } finally {
    await file.close();
  }
}
